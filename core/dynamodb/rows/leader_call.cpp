#include "covey/core/dynamodb/rows/leader_call.hpp"

#include "covey/core/linearizable/rows/head_scan.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr uint64_t lease_ms = 2000;
/// Of the marks of keys that a split has moved, which are deleted soon.
constexpr size_t max_skipped_marks = 4096;

key_span places_of(const key_span& keys) {
  return {row_key::place(0, keys.first), row_key::place(0, keys.end)};
}

bool visit_head(database& db, std::string_view row, std::string_view bytes,
                const key_visitor& visit) {
  std::string_view value;
  if (decode_head(bytes, value))
    return visit(row_key::key_at(row_key::place_of_head(row)), value);
  db.fail_damaged();
  return false;
}

} // namespace

bool work_lease::take(uint64_t holder, uint64_t now_ms) {
  // The second condition ends a lease after the clock was set back.
  if (holder != holder_ && now_ms < until_ms_ && until_ms_ <= now_ms + lease_ms)
    return false;
  holder_ = holder;
  until_ms_ = now_ms + lease_ms;
  return true;
}

bool leader_call::is_locked(std::string_view x) const {
  const auto& locks = db.notes().locks;
  return locks.is_in_use() && locks.is_locked(row_key::place(0, x));
}

std::string value_of_key(database& db, std::string_view key) {
  auto head = db.find(key);
  return head ? std::move(head->value) : std::string{};
}

void store_key(database& db, std::string_view key, std::string value,
               uint64_t expires_at_ms) {
  std::string_view unused;
  auto old = db.find(key, unused);
  db.store(key, {value_kind::string, {}, expires_at_ms, std::move(value)}, old);
}

void remove_key(database& db, std::string_view key) {
  std::string_view unused;
  if (auto old = db.find(key, unused))
    db.remove(key, *old);
}

slice_size size_of_bulk_slice(const execution_context& context) {
  size_t factor = context.is_stale ? 1 : 1 + size_t{2} * context.round_trip_ms;
  return {std::min(factor * short_slice.rows, longest_slice.rows),
          std::min(factor * short_slice.bytes, longest_slice.bytes)};
}

key_span scan_slice(database& db, key_span keys, bool is_reverse,
                    const key_visitor& visit, slice_size limit) {
  auto own = intersection(keys, db.context().split.keys);
  if (own.empty())
    return keys;
  size_t rows = 0;
  size_t bytes = 0;
  auto goes_on = true;
  std::string last;
  auto has_lock
    = scan_heads(db, places_of(own), is_reverse, [&](auto row, auto value) {
        last = row_key::key_at(row_key::place_of_head(row));
        bytes += value.size();
        goes_on = visit_head(db, row, value, visit) && ++rows < limit.rows
                  && bytes < limit.bytes;
        return goes_on;
      });
  if (goes_on && !has_lock)
    keys.first = own.end;
  else if (!last.empty() && is_reverse)
    keys.end = last;
  else if (!last.empty())
    keys.first = last + '\0';
  return keys;
}

void scan_stored(database& db, const key_span& keys, bool is_reverse,
                 const key_visitor& visit) {
  auto from = row_key::head(db.totals().generation, 0, keys.first);
  auto to = row_key::head(db.totals().generation, 0, keys.end);
  auto visit_row = [&](std::string_view row, std::string_view value) {
    return db.count_read(value.size()) && visit_head(db, row, value, visit);
  };
  if (from < to && is_reverse)
    db.changes().scan_backwards(from, to, visit_row);
  else if (from < to)
    db.changes().scan(from, to, visit_row);
}

bool scan_work(database& db, uint64_t from, uint64_t last,
               const std::function<bool(work_mark, std::string_view)>& visit) {
  auto generation = db.totals().generation;
  size_t skipped = 0;
  db.scan_rows(row_key::expiry(generation, from, {}),
               row_key::expiry(generation, last + 1, {}),
               [&](std::string_view row, std::string_view) {
                 byte_reader in{row.substr(row_key::kind_prefix_bytes)};
                 auto mark = work_mark::unpack(in.u64());
                 auto key = in.raw(in.remaining());
                 return db.context().split.keys.has(key)
                          ? visit(mark, key)
                          : ++skipped < max_skipped_marks;
               });
  return skipped < max_skipped_marks;
}

std::string next_partition(const database& db, const key_span& keys) {
  const auto& end = db.context().split.keys.end;
  return end < keys.end ? end : std::string{};
}

} // namespace covey::core::dynamodb
