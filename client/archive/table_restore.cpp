// covey restore --table: one DynamoDB table, beside the live ones.

#include "covey/client/archive/archive_commands.hpp"
#include "covey/client/archive/backup_source.hpp"
#include "covey/client/archive/chosen_table.hpp"
#include "covey/client/archive/live_tables.hpp"
#include "covey/client/archive/restore_target.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/dynamodb/api/backups/restored_table.hpp"
#include "covey/core/dynamodb/api/tables/resource_names.hpp"
#include "covey/core/dynamodb/api/tables/table_settings.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"

namespace covey::client {

namespace {

[[noreturn]] void refuse_table(const std::string& why) {
  throw tool_error{why, tool_error::kind::usage};
}

void warn_of_table_settings(const ddb::table_record& source) {
  auto settings = ddb::decode_table_settings(source.settings);
  std::string names;
  for (auto [name, was_on] :
       {std::pair{"TTL", !source.schema.ttl_attribute.empty()},
        {"stream", source.schema.stream.has_value()},
        {"tags", !settings.tags.empty()},
        {"replicas", !source.replicas.empty()},
        {"deletion protection", settings.is_protected},
        {"point-in-time recovery", source.recoverable_since_ms != 0}})
    if (was_on)
      names.append(names.empty() ? "" : ", ").append(name);
  if (!names.empty())
    print_warning("restore",
                  "as in DynamoDB, set these again on the restored table: "
                    + names);
}

/// The table that an interrupted restore of the same data has left, if any.
std::optional<ddb::table_record>
unfinished_table(const live_tables& tables, const ddb::table_record& wanted) {
  auto key = tables.get(ddb::name_key(wanted.name));
  auto value = key.empty() ? key : tables.get(key);
  if (value.empty() || !tables.get(ddb::archive_job_key(key)).empty())
    return std::nullopt;
  auto table = table_of_stored(value);
  const auto& source = table.restored;
  if (source.is_in_progress && source.table_id == wanted.restored.table_id
      && source.time_ms == wanted.restored.time_ms)
    return table;
  return std::nullopt;
}

} // namespace

int run_table_restore(const restore_arguments& opts, client& kv) {
  auto name = opts.as.empty() ? opts.table : opts.as;
  if (!ddb::is_table_name(name))
    refuse_table(
      "a table's name has 3 to 255 characters from A-Z a-z 0-9 . _ -");
  backup_location location{opts.location};
  auto [from, source] = choose_table(location, opts, opts.choice, opts.table);
  const auto& newest = from.chain.back();
  auto time_ms = from.time_ms;
  auto status = checked_reply(kv.describe(opts.request));
  if (!opts.choice.is_data_only) {
    check_protection(opts, kv, newest);
    // Access control may be newer than a table backup, which can last for
    // years.
    if (newest.id.rfind(table_backups_folder, 0) == 0)
      check_protection(opts, kv, owner_of_points(location));
  }
  auto for_keyspace = opts;
  for_keyspace.as.clear();
  const auto* here = find_keyspace(status, from.keyspace);
  if (here != nullptr && (!here->ordered() || here->standby() != 0))
    refuse_table("keyspace " + from.keyspace
                 + " of this cluster is a standby, or is not ordered");
  if (auto code = restore_target{for_keyspace, kv, true}.make_ready(
        *newest.find(from.keyspace), status);
      code != exits::done)
    return code;
  catch_interrupt();
  live_tables tables{opts, kv, from.keyspace, opts.in_flight};
  auto table = ddb::restored_table(source, name, time_ms);
  if (auto begun = opts.go_on ? unfinished_table(tables, table) : std::nullopt)
    table = *begun;
  else if (!tables.create(table))
    return stop_restore(
      "table " + name
        + " exists. Use --as NAME to restore beside it, or --continue with "
          "the same --at to resume an interrupted restore",
      exits::rejected);
  try {
    auto items = tables.fill(table, from, [] {
      if (was_interrupted())
        throw tool_error{"interrupted"};
    });
    print((opts.json ? json_text(
             {{"table", name}, {"items", items}, {"time", time_text(time_ms)}})
                     : name + ": " + std::to_string(items) + " items, as of "
                         + time_text(time_ms))
          + '\n');
  } catch (const tool_error& error) {
    throw tool_error{error.what()
                     + ("; resume with --continue --at " + newest.id)
                     + ", or delete table " + name};
  }
  warn_of_table_settings(source);
  return exits::done;
}

} // namespace covey::client
