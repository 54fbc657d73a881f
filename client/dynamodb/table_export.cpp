#include "covey/client/dynamodb/table_export.hpp"

#include "covey/client/archive/chosen_table.hpp"
#include "covey/client/backup/backup_time.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/dynamodb/export_writer.hpp"
#include "covey/client/dynamodb/table_scan.hpp"
#include "covey/core/dynamodb/api/tables/resource_names.hpp"
#include "covey/core/dynamodb/api/tables/table_description.hpp"
#include "covey/core/dynamodb/client/response_members.hpp"
#include "covey/core/dynamodb/rows/call_format.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

namespace covey::client {

namespace {

/// Shows the progress, and ends the export after an interrupt.
void watch_export(const export_writer& out, progress_line& progress) {
  if (was_interrupted())
    throw tool_error{"interrupted; the incomplete export was removed"};
  if (progress.is_due())
    progress.show("exported " + std::to_string(out.items()) + " items");
}

export_source export_from_backup(const table_export_arguments& opts,
                                 export_writer& out) {
  backup_location location{opts.location};
  auto [saved, record] = choose_table(location, opts, opts.choice, opts.table);
  progress_line progress;
  saved.for_each_item([&](const backup_row&, const std::string& value) {
    ddb::json_writer item;
    write_json(item, ddb::decode_stored_item(value).decode());
    out.add(item.take());
    watch_export(out, progress);
  });
  auto region = record.regions.empty() ? "us-east-1" : *record.regions.begin();
  return {ddb::table_arn(region, record.name), ddb::table_id(record),
          saved.time_ms};
}

struct exported_table {
  /// Its time is the endpoint's.
  export_source source;
  uint64_t created_ms = 0;
};

/// Fails for a table that may lack items because it is being loaded or deleted.
exported_table describe_exported_table(dynamodb_connection& link,
                                       const std::string& name) {
  ddb::json_writer request;
  request.begin_object().name("TableName").string(name).end_object();
  auto response = link.require("DescribeTable", request.take());
  ddb::json_document document;
  auto table = ddb::required_member(document.parse(response.text), "Table");
  if (auto status = ddb::text_member(table, "TableStatus");
      status == "CREATING" || status == "DELETING")
    throw tool_error{"table " + name + " is " + status
                       + "; only an active table can be exported",
                     tool_error::kind::rejected};
  return {{ddb::text_member(table, "TableArn"),
           ddb::text_member(table, "TableId"), response.date_ms},
          ddb::time_member(table, "CreationDateTime")};
}

export_source export_by_scan(const table_export_arguments& opts,
                             export_writer& out) {
  constexpr std::chrono::milliseconds page_wait{200};
  auto endpoint = resolve_endpoint(opts.endpoint, opts);
  dynamodb_connection link{endpoint};
  auto before = describe_exported_table(link, opts.table);
  capacity_limit limit{opts.max_read_units};
  table_scan scan{endpoint, opts.table,
                  std::vector<segment_position>(opts.segments), limit};
  for (progress_line progress; !scan.is_finished();) {
    if (auto page = scan.take(page_wait))
      for (const auto& item : page->items)
        out.add(item);
    watch_export(out, progress);
  }
  auto after = describe_exported_table(link, opts.table);
  if (after.source.table_id != before.source.table_id
      || after.created_ms != before.created_ms)
    throw tool_error{"table " + opts.table
                     + " was replaced during the Scan; export it again"};
  return before.source;
}

} // namespace

int export_table(const table_export_arguments& opts) {
  catch_interrupt();
  if (opts.directory.find("://") != std::string::npos)
    return report_failure(
      "export",
      tool_error{
        "'" + opts.directory
          + "' is a URL; export to a local directory, and then upload it",
        tool_error::kind::usage});
  try {
    export_writer out{opts.directory};
    auto source = opts.endpoint.urls.empty() ? export_from_backup(opts, out)
                                             : export_by_scan(opts, out);
    out.finish(source);
    auto time = time_text(source.time_ms);
    print((opts.json
             ? json_text(
               {{"table", opts.table}, {"items", out.items()}, {"time", time}})
             : opts.table + ": " + std::to_string(out.items())
                 + (opts.endpoint.urls.empty() ? " items, as of "
                                               : " items, scanned from ")
                 + time)
          + '\n');
    return exits::done;
  } catch (const tool_error& error) {
    return report_failure("export", error);
  } catch (const ddb::api_error& damage) {
    return report_failure("export", tool_error{damage.text});
  }
}

} // namespace covey::client
