#include "covey/client/dynamodb/copy_writer.hpp"

#include "covey/client/dynamodb/copy_setup.hpp"
#include "covey/core/dynamodb/client/copied_items.hpp"

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

constexpr std::chrono::seconds scan_save_interval{1};
constexpr std::chrono::milliseconds scan_wait{200};

void show_copied_items(copy_context& x) {
  x.show_progress([&x] {
    return with_count(x.state.items, "item") + " copied";
  });
}

void copy_scanned_items(copy_context& x, copy_writer& writer) {
  ddb::item_parser parser{x.definition.schema};
  auto next = x.state;
  table_scan scan{x.source.endpoint(), x.source.name(), next.segments,
                  x.source_reads};
  while (!scan.is_finished()) {
    for (retry_schedule until{scan_save_interval};
         !scan.is_finished() && until.time_left().count() > 0;) {
      show_copied_items(x);
      auto page = scan.take(scan_wait);
      if (!page)
        continue;
      for (auto& item : page->items)
        writer.write(parser.put_of(std::move(item)));
      next.items += page->items.size();
      next.segments[page->segment] = page->next;
    }
    writer.flush();
    x.file.write(x.state = next);
  }
}

void copy_export_file(copy_context& x, copy_writer& writer,
                      const export_file& file) {
  uint64_t records = 0;
  auto damaged = [&file](const std::string& why) {
    return tool_error{"cannot copy '" + file.path + "': " + why
                        + "; download the file again",
                      tool_error::kind::rejected};
  };
  record_consumer consumer;
  consumer.take = [&](std::optional<std::string_view> record, uint64_t line) {
    auto parsed
      = ddb::parse_export_record(x.definition.schema, record.value_or(""));
    if (const auto* why = std::get_if<std::string>(&parsed))
      throw damaged("line " + std::to_string(line) + ": " + *why);
    writer.write(std::get<ddb::exported_item>(std::move(parsed)));
    ++records;
  };
  consumer.wants_more = [&x] {
    show_copied_items(x);
    return true;
  };
  if (auto why = read_records(file.path, consumer); !why.empty())
    throw damaged(why);
  if (records != file.items)
    throw damaged("it has " + with_count(records, "item")
                  + ", which manifest-files.json does not list");
  writer.flush();
  x.state.items += records;
  ++x.state.export_files;
  x.file.write(x.state);
}

} // namespace

copy_writer::copy_writer(copy_context& x)
  : source_(x.source), table_{x.target.endpoint(), x.target.name(),
                              x.definition.schema},
    loader_(table_, x.opts.in_flight, [this](const batch_outcome& outcome) {
      check(outcome);
    }) {}

void copy_writer::check(const batch_outcome& x) {
  if (x.failure)
    throw error_of(table_.endpoint, "BatchWriteItem", *x.failure);
  for (const auto& [item, why] : x.refused)
    refused_.emplace(item.content.key, why);
}

void copy_writer::write(ddb::exported_item x) {
  loader_.put({std::move(x), {}});
  if (!refused_.empty())
    flush();
}

void copy_writer::flush() {
  loader_.finish();
  for (const auto& entry : std::exchange(refused_, {}))
    loader_.put({{entry.first, source_.current_item(entry.first)}, {}});
  loader_.finish();
  if (refused_.empty())
    return;
  const auto& [key, why] = *refused_.begin();
  throw tool_error{"the target refuses the item " + key + ": " + why
                     + "; correct the item in the source, or remove the "
                       "target's index that the error names, then repeat the "
                       "command",
                   tool_error::kind::rejected};
}

void copy_items(copy_context& x) {
  copy_writer writer{x};
  if (x.state.export_time.empty()) {
    copy_scanned_items(x, writer);
  } else {
    auto files = list_source_export(x).files;
    while (x.state.export_files < files.size())
      copy_export_file(x, writer, files[x.state.export_files]);
  }
  x.state.reached = copy_state::step::following;
  x.file.write(x.state);
}

} // namespace covey::client
