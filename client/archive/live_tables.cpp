#include "covey/client/archive/live_tables.hpp"

#include "covey/client/archive/keyspace_copy.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/import/record_loader.hpp"
#include "covey/core/dynamodb/api/backups/restored_table.hpp"
#include "covey/core/dynamodb/gateway/table_changes.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/values/collection.hpp"

namespace covey::client {

namespace {

/// The keyspace may have just been created.
bool may_repeat_table_request(errc code) {
  return is_transient(code) || code == errc::unknown_keyspace;
}

} // namespace

live_tables::live_tables(const common_arguments& opts, client& kv,
                         const std::string& keyspace, size_t in_flight)
  : kv_(kv), how_(backup_requests(opts, keyspace)), in_flight_(in_flight) {
  how_.level = {core::consistency_level::quorum, 0};
}

std::string live_tables::get(const std::string& key) const {
  auto found = checked(with_retries(
    [&] {
      return kv_.get(key, how_);
    },
    may_repeat_table_request));
  return found.values.empty()
           ? ""
           : core::unpack_string(std::move(found.values.front()));
}

std::map<std::string, std::string>
live_tables::read_pages(const std::string& prefix, bool reads_all) const {
  scan_options what;
  what.request = how_;
  what.prefix = prefix;
  // Reading records does not count against the keyspace's rate quota.
  what.records = true;
  what.range = key_range{{}, {}, false, reads_all ? 0U : 1000U};
  std::map<std::string, std::string> result;
  scanner pages{kv_, what};
  for (scan_page page; (reads_all || result.empty()) && pages.next(page);)
    for (const auto& entry : checked(page).entries)
      if (auto record = core::decode_record(entry.record);
          record && !record->siblings.empty())
        result[entry.key]
          = core::unpack_string(std::string{record->siblings.front().value});
  return result;
}

bool live_tables::change_if(const std::vector<change>& changes) const {
  transaction steps;
  for (const auto& x : changes) {
    if (x.expected.empty())
      steps.if_absent(x.key);
    else
      steps.if_equal(x.key, core::pack_string(x.expected));
    if (x.next.empty())
      steps.remove(x.key);
    else if (x.next != x.expected)
      steps.put(x.key, core::pack_string(x.next));
  }
  auto how = how_;
  how.request = kv_.new_request_id();
  return checked(with_retries(
                   [&] {
                     return kv_.transact(steps, how);
                   },
                   may_repeat_table_request))
    .applied;
}

bool live_tables::create(ddb::table_record& table) const {
  table.revision = 1;
  while (get(ddb::name_key(table.name)).empty()) {
    auto counter = get(ddb::catalog_counter_key());
    auto id = 1
              + (counter.empty()
                   ? static_cast<uint32_t>(kv_.new_request_id().high >> 33)
                   : core::byte_reader{counter}.u32());
    std::string next;
    core::byte_writer{next}.u32(id);
    ddb::plan_creation(table, id, wall_clock_ms());
    if (change_if({{ddb::catalog_counter_key(), counter, next}})
        && change_if({{ddb::name_key(table.name), {}, ddb::record_key(id)},
                      {ddb::record_key(id), {}, stored_record(table)}}))
      return true;
  }
  return false;
}

uint64_t live_tables::fill(const ddb::table_record& table,
                           const saved_table& from,
                           const heartbeat& beat) const {
  record_loader to{kv_, how_, import_mode::insert, in_flight_};
  auto finish = [&to] {
    to.finish();
    if (auto failed = to.counts().failed; !failed.empty())
      throw tool_error{"some items were not stored: "
                       + to_string(failed.begin()->first)};
  };
  progress_line progress;
  uint64_t items = 0;
  from.for_each_item([&](const backup_row&, const std::string& item) {
    beat();
    if (to.counts().failures() != 0)
      finish();
    ddb::for_each_key_of_item(
      table.schema, item, table.created_ms,
      [&to](std::string key, std::string value) {
        to.add({0, std::move(key), record_of_string(std::move(value))});
      });
    if (++items; progress.is_due())
      progress.show(table.name + ": " + std::to_string(items) + " items");
  });
  finish();
  auto active = table;
  ++active.revision;
  active.restored.time_ms = from.time_ms;
  active.restored.is_in_progress = false;
  auto key = ddb::record_key(table.schema.id);
  if (change_if({{key, stored_record(table), stored_record(active)}}))
    return items;
  if (auto now = get(key);
      now.empty() || table_of_stored(now).schema.is_deleted)
    purge(table.schema.id, beat);
  throw tool_error{"table " + table.name
                   + " was deleted or changed during its restore"};
}

void live_tables::purge(uint32_t table, const heartbeat& beat) const {
  for (;;) {
    beat();
    std::vector<write> removals;
    for (const auto& [key, value] : first_page(ddb::keys_of_table(table).first))
      removals.push_back({key, {}, {}, true});
    if (removals.empty())
      return;
    for (const auto& outcome : kv_.multi_put(std::move(removals), how_))
      checked(outcome);
  }
}

} // namespace covey::client
