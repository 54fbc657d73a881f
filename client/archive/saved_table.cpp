#include "covey/client/archive/saved_table.hpp"

#include "covey/client/archive/backup_source.hpp"
#include "covey/client/archive/point_chain.hpp"
#include "covey/client/archive/point_times.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/backup/record_parts.hpp"
#include "covey/core/dynamodb/api/backups/restored_table.hpp"
#include "covey/core/dynamodb/rows/call_format.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/messages/network/password.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// A table's times are those of a node, and a point's those of the archiver.
constexpr uint64_t table_clock_doubt_ms = 5000;

void for_each_string(
  const saved_table& x, const core::key_span& keys,
  const std::function<void(const backup_row&, const std::string&)>& f) {
  chain_reader rows{
    x.store,
    x.chain,
    {x.keyspace, {place_of(0, keys.first), place_of(0, keys.end)}}};
  for (backup_row row; rows.next_or_throw(row);) {
    auto record = core::decode_record(row.record);
    if (!record || record->siblings.size() != 1)
      throw tool_error{"a record of keyspace " + x.keyspace + " is damaged"};
    f(row, core::unpack_string(std::string{record->siblings.front().value}));
  }
}

} // namespace

std::string stored_record(const ddb::table_record& x) {
  std::string result;
  core::byte_writer{result}.u64(x.revision);
  return result + encode(x);
}

ddb::table_record table_of_stored(std::string_view value) {
  return ddb::decode_table_record(
    value.substr(std::min(value.size(), sizeof(uint64_t))));
}

std::string record_of_string(std::string value) {
  return part_record(core::pack_string(std::move(value)), 0, {1, 0});
}

std::vector<ddb::table_record> saved_table::all_tables() const {
  std::vector<ddb::table_record> result;
  for_each_string(
    *this, {ddb::record_key(0), ddb::record_key(UINT32_MAX) + '\0'},
    [&result](const backup_row&, const std::string& value) {
      if (auto table = table_of_stored(value);
          !table.schema.is_deleted && !table.restored.is_in_progress)
        result.push_back(std::move(table));
    });
  return result;
}

void saved_table::for_each_item(
  const std::function<void(const backup_row&, const std::string&)>& f) const {
  for_each_string(*this, ddb::keys_of_part(id, 0),
                  [&f](const backup_row& row, const std::string& value) {
                    if (ddb::holds_item(row.key)
                        && ddb::part_of_key(row.key) == 0)
                      f(row, value);
                  });
}

std::string folder_of_table_backup(const std::string& keyspace,
                                   const std::string& id) {
  // Any writer of the keyspace can store an ID, which must not name another
  // folder.
  if (id.empty()
      || id.find_first_not_of("0123456789abcdef-") != std::string::npos)
    throw tool_error{"the backup's ID is invalid"};
  // A restored copy of the keyspace has the same IDs.
  return table_backups_folder + ('/' + keyspace + '@' + id);
}

std::optional<saved_table> find_saved_table(backup_location& location,
                                            const std::string& keyspace,
                                            const ddb::restore_source& source,
                                            bool is_final) {
  saved_table result{location.store(), {}, keyspace, source.table_id};
  if (source.is_copy) {
    auto folder = folder_of_table_backup(keyspace, source.backup);
    auto names = location.store().list(folder);
    if (std::count(names.begin(), names.end(), "manifest.json") == 0)
      return std::nullopt;
    result.time_ms = result.chain.emplace_back(location.backup(folder)).time_ms;
    return result;
  }
  point_series series{location, keyspace};
  auto has_table = [&](uint64_t number) {
    result.chain = restorable_chain(series, number);
    result.time_ms = result.chain.back().time_ms;
    auto all = result.all_tables();
    return std::any_of(all.begin(), all.end(), [&source](const auto& table) {
      return table.schema.id == source.table_id;
    });
  };
  auto [number, gap, loss] = choose_point(series, source.time_ms);
  // The deletion has waited for a point, whatever time the archiver gave that.
  for (auto newest = is_final ? series.newest() : 0;
       number < newest && has_table(number + 1);)
    ++number;
  if ((!gap.empty() && !is_final) || !loss.empty()
      || !doubt_about(series, number).empty())
    return std::nullopt;
  for (; number != 0; --number) {
    if (has_table(number))
      return result;
    auto point_ms = result.time_ms;
    result.chain.clear();
    if (point_ms < source.table_created_ms)
      return result;
    // The point may have been taken just after the table's deletion.
    if (point_ms + table_clock_doubt_ms < source.time_ms
        && point_ms > source.table_created_ms + table_clock_doubt_ms)
      break;
  }
  return std::nullopt;
}

bool write_table_backup(backup_location& location, const std::string& keyspace,
                        ddb::backup_record& backup, const heartbeat& beat) {
  auto count = [&](const backup_row&, const std::string& value) {
    beat();
    ++backup.items;
    backup.bytes += ddb::decode_stored_item(value).size;
  };
  auto source = ddb::restored_table(backup.table, {}, backup.data_ms).restored;
  auto copy = source;
  copy.backup = backup.id;
  copy.is_copy = true;
  // A restore of the keyspace can bring back a job that has finished since.
  if (auto finished = find_saved_table(location, keyspace, copy)) {
    finished->for_each_item(count);
    backup.created_ms = backup.data_ms = finished->time_ms;
    return true;
  }
  auto found = find_saved_table(location, keyspace, source);
  if (!found || found->chain.empty())
    return false;
  const auto& from = *found;
  auto manifest = from.chain.back();
  manifest.id = folder_of_table_backup(keyspace, backup.id);
  manifest.only = keyspace;
  manifest.point = {};
  manifest.description.is_protected
    = owner_of_points(location).description.is_protected;
  manifest.is_checked = false;
  auto& ks = manifest.keyspaces.front();
  beat();
  location.store().remove_all(manifest.id);
  part_writer out{
    location.target(manifest, manifest.id, network::generate_password())};
  from.for_each_item([&](const backup_row& row, const std::string& value) {
    count(row, value);
    out.add(row);
  });
  out.add({0, ddb::record_key(from.id),
           record_of_string(stored_record(backup.table))});
  ks.keys = backup.items + 1;
  ks.parts = out.finish();
  beat();
  location.write(manifest.id + "/manifest.json", manifest);
  return true;
}

} // namespace covey::client
