#include "covey/actors/storage/page_scan.hpp"

#include "covey/core/leaderless/quorums/scan_page.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/damaged_records.hpp"
#include "covey/core/values/collection.hpp"
#include "covey/core/values/listed_key.hpp"
#include "covey/storage/layout.hpp"

namespace covey {

using storage::status;

namespace {

constexpr uint32_t max_scanned_rows = 4096;
/// Even a slot without matches costs the read of one page of the store.
constexpr size_t bytes_per_slot = 32 << 10;
/// Of the stored records, which a page of types does not return in full.
constexpr size_t max_scanned_bytes = 4 << 20;

struct scan_cursor {
  /// The last key returned from the current slot.
  std::string after;
  std::string rows;
  size_t scanned_bytes = 0;
  uint32_t visited_rows = 0;
  size_t listed_keys = 0;
  bool full = false;
};

/// Replaces each value by an empty one of its Redis type.
std::string with_types_only(std::string_view bytes) {
  auto record = core::decode_record(bytes);
  if (!record)
    return std::string{bytes};
  std::vector<std::string> values;
  values.reserve(record->siblings.size());
  for (auto& x : record->siblings) {
    if (x.entry == core::entry_kind::expiry)
      continue;
    // The kind of an entry already tells its type.
    auto kind = x.entry == core::entry_kind::none ? core::kind_of(x.value)
                                                  : core::value_kind::string;
    x.value = values.emplace_back(
      kind == core::value_kind::string ? "" : core::encode_items({}, kind));
    x.lineage = {};
  }
  std::string result;
  core::encode(*record, result);
  return result;
}

std::string end_of_keyspace(const page_query& query, uint16_t slot) {
  return query.keyspace == UINT32_MAX
           ? storage::slot_begin(query.group, slot + 1u)
           : storage::record_key(query.group, slot, query.keyspace + 1, {});
}

/// Reads up to the next start or end of this replica's own damage.
page_result read_for_repair(storage::session& session,
                            const page_query& query) {
  if (query.slots.empty())
    return {true, core::encode(core::range_page{true, {}, {}}), 0};
  auto slot = query.slots.front();
  auto from
    = storage::record_key(query.group, slot, query.keyspace, query.after);
  const auto last = end_of_keyspace(query, slot);
  auto to = last;
  core::range_page page{true, {}, {}};
  for (const auto& x : *query.damage)
    if (from < x.to) {
      page.is_complete = page.is_complete && from < x.from;
      to = std::min(to, from < x.from ? x.from : x.to);
    }
  size_t bytes = 0;
  auto visit = [&](std::string_view key, std::string_view value) {
    if (bytes >= query.max_bytes && !page.records.empty()) {
      page.end = key.substr(storage::record_prefix_bytes);
      return false;
    }
    bytes += key.size() + value.size();
    page.records.emplace(key.substr(storage::record_prefix_bytes), value);
    return true;
  };
  session.skip_damage(!page.is_complete);
  auto result = session.scan(query.table, from, to, visit);
  session.skip_damage(false);
  if (page.end.empty() && to < last && to.size() > storage::record_prefix_bytes)
    page.end = to.substr(storage::record_prefix_bytes);
  // The damaged block may have replaced or deleted a row that the scan found.
  if (!page.is_complete)
    for (const auto& [key, ignored] : std::exchange(page.records, {}))
      if (std::string_view value;
          session.get(
            query.table,
            storage::record_key(query.group, slot, query.keyspace, key), value)
          == status::ok)
        page.records.emplace(key, value);
  return {result == status::ok, core::encode(page), bytes_per_slot + bytes};
}

/// Appends rows of a slot until the slot ends or the page is full.
status append_slot(storage::session& session, const page_query& query,
                   uint16_t slot, scan_cursor& cursor) {
  const auto& prefix = query.prefix;
  auto resumes = !cursor.after.empty() && cursor.after >= prefix;
  auto from = storage::record_key(query.group, slot, query.keyspace,
                                  resumes ? cursor.after : prefix);
  if (resumes)
    from.push_back('\0');
  auto to = end_of_keyspace(query, slot);
  auto visit = [&](std::string_view key, std::string_view value) {
    cursor.full = cursor.rows.size() >= query.max_bytes
                  || cursor.visited_rows >= max_scanned_rows
                  || (query.types_only
                      && (cursor.scanned_bytes >= max_scanned_bytes
                          || cursor.listed_keys * core::bytes_of_listed_key
                               >= query.max_bytes));
    if (cursor.full)
      return false;
    ++cursor.visited_rows;
    storage::record_position position;
    storage::parse_record_key(key, position);
    if (position.key.substr(0, prefix.size()) != prefix)
      return false;
    ++cursor.listed_keys;
    cursor.scanned_bytes += position.key.size() + value.size();
    if (query.types_only)
      core::append_row(cursor.rows, position.key, with_types_only(value));
    else
      core::append_row(cursor.rows, position.key, value);
    cursor.after.assign(position.key);
    return true;
  };
  return session.scan(query.table, from, to, visit);
}

} // namespace

page_result read_page(storage::session& session, const page_query& query) {
  if (query.damage)
    return read_for_repair(session, query);
  page_result result;
  scan_cursor cursor;
  cursor.after = query.after;
  auto next_slot = query.end_slot;
  for (auto slot : query.slots) {
    result.read_bytes += bytes_per_slot;
    if (append_slot(session, query, slot, cursor) != status::ok)
      return result;
    if (cursor.full) {
      next_slot = slot;
      break;
    }
    cursor.after.clear();
  }
  result.ok = true;
  result.page = core::encode_page(next_slot, cursor.after, cursor.rows);
  result.read_bytes += cursor.scanned_bytes;
  return result;
}

} // namespace covey
