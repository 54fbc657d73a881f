#include "covey/core/linearizable/row_sweeper.hpp"

#include <utility>

namespace covey::core {

namespace {

/// Reading a key's row reads its value, too.
constexpr size_t max_swept_bytes = 8 << 20;
constexpr size_t max_listed_prefixes = 1000;
/// An expired field costs a random read and an index update, and requests wait
/// for the entry. These limits do not apply to what writes owe.
constexpr size_t fields_per_entry = 128;
constexpr size_t cost_of_field = 4;
/// A prefix with fewer rows and bytes is cheaper to delete row by row.
constexpr size_t min_dropped_rows = 32;
constexpr size_t min_dropped_bytes = 64 << 10;
/// So many dropped rows cost as much of the budget as one deleted row.
constexpr size_t dropped_rows_per_unit = 16;

} // namespace

execution_context context_for_chores(execution_context x) {
  x.meter = nullptr;
  x.obeys_locks = false;
  return x;
}

bool row_sweeper::has_garbage() const {
  return rows_.notes().has_garbage || !rows_.new_garbage().empty()
         || !list_cursor_.empty() || !listed_.empty() || !prefix_.empty();
}

bool row_sweeper::has_work(uint64_t now_ms, bool may_expire) const {
  return has_garbage()
         || (may_expire && rows_.notes().next_expiry_ms <= now_ms);
}

size_t row_sweeper::expire(database& db, size_t budget) {
  auto generation = db.totals().generation;
  std::vector<std::pair<uint64_t, std::string>> due;
  auto next_ms = UINT64_MAX;
  // A hash with further fields to expire lowers it again.
  auto first_ms = std::exchange(db.notes().next_expiry_ms, UINT64_MAX);
  db.scan_rows(row_key::expiry(generation, first_ms, {}),
               row_key::expiry(generation, UINT64_MAX, {}),
               [&](std::string_view row, std::string_view) {
                 byte_reader in{row.substr(row_key::kind_prefix_bytes)};
                 auto at_ms = in.u64();
                 if (at_ms > db.context().now_ms || due.size() >= budget
                     || db.reads().bytes >= max_swept_bytes / 2)
                   next_ms = at_ms;
                 else
                   due.emplace_back(at_ms, in.raw(in.remaining()));
                 return next_ms == UINT64_MAX;
               });
  size_t count = 0;
  std::string_view value;
  const auto& locks = db.notes().locks;
  const auto& deleted = db.changes().changes();
  size_t field_rows = 0;
  for (; count < due.size() && db.reads().bytes < max_swept_bytes
         && field_rows < db.context().fields_to_sweep;
       ++count) {
    // A key's own rows are its head, and its old and its new expiry row.
    auto own_rows = deleted.size() + 3;
    const auto& [at_ms, key] = due[count];
    auto slot = db.context().slot_for(key);
    auto is_still_due = false;
    if (locks.is_in_use() && locks.is_locked(row_key::place(slot, key)))
      is_still_due = true;
    else if (!db.context().serves(slot, key)) // A split has moved the key.
      db.put_row(row_key::expiry(generation, at_ms, key), {});
    else if (auto head = db.find(key, value)) {
      is_still_due = head->has_expired_fields;
      field_rows += deleted.size() - std::min(deleted.size(), own_rows);
    }
    if (is_still_due)
      next_ms = std::min(next_ms, at_ms);
  }
  if (count < due.size())
    next_ms = std::min(due[count].first, next_ms);
  auto& noted_ms = db.notes().next_expiry_ms;
  noted_ms = std::min(noted_ms,
                      db.status() == operation_status::ok ? next_ms : first_ms);
  return count + cost_of_field * field_rows;
}

void row_sweeper::read_list() {
  const std::string list{row_key::garbage};
  if (list_cursor_.empty()) {
    rows_.notes().has_garbage = false;
    list_cursor_ = list;
    pinned_bytes_ = 0;
    // The pass finds these too, and must not measure them twice.
    if (rows_.notes().size != nullptr)
      rows_.new_garbage().clear();
  }
  if (!rows_.pins().empty() && rows_.notes().size == nullptr)
    list_cursor_ = std::max(list_cursor_, list + std::string{row_key::undo});
  rows_.reader().scan(std::exchange(list_cursor_, {}), prefix_end(list),
                      [&](std::string_view key, std::string_view) {
                        if (listed_.size() >= max_listed_prefixes)
                          list_cursor_ = key;
                        else
                          listed_.emplace_back(key.substr(list.size()));
                        return list_cursor_.empty();
                      });
}

void row_sweeper::take_prefix() {
  if (listed_.empty() && (!list_cursor_.empty() || rows_.notes().has_garbage))
    return read_list();
  auto& candidates = listed_.empty() ? rows_.new_garbage() : listed_;
  auto next = std::move(candidates.front());
  candidates.pop_front();
  // A pin may still read the data that became garbage after it was taken. Its
  // release starts another pass over the list.
  is_pinned_ = !rows_.pins().empty() && next.rfind(row_key::undo, 0) != 0;
  if ((!is_pinned_ || rows_.notes().size != nullptr)
      && rows_.reader().get(std::string{row_key::garbage} + next))
    prefix_ = cursor_ = std::move(next);
}

size_t row_sweeper::measure(size_t budget) {
  row_count read;
  if (prefix_.rfind(row_key::all_data, 0) == 0)
    rows_.reader().scan(std::exchange(cursor_, prefix_), prefix_end(prefix_),
                        [&](std::string_view key, std::string_view value) {
                          if (read.rows++ >= budget
                              || read.bytes >= max_swept_bytes)
                            cursor_ = key;
                          else
                            read.bytes += key.size() + value.size();
                          return cursor_ == prefix_;
                        });
  pinned_bytes_ += read.bytes;
  if (cursor_ != prefix_)
    return budget;
  prefix_.clear();
  return read.rows;
}

size_t row_sweeper::drop(size_t budget) {
  std::string end;
  size_t rows = 0;
  size_t bytes = 0;
  // Each replica reads a dropped slice for its usage count, so slices have a
  // limit. After FLUSHDB, a replica counts the few keys that remain instead.
  if (prefix_.size() >= row_key::kind_prefix_bytes)
    rows_.reader().scan(cursor_, prefix_end(prefix_),
                        [&](std::string_view key, std::string_view value) {
                          if (rows++ >= budget * dropped_rows_per_unit
                              || bytes >= max_swept_bytes)
                            end = key;
                          bytes += key.size() + value.size();
                          return end.empty();
                        });
  rows_.put(std::string{row_key::drop} + prefix_, end);
  if (!end.empty()) {
    cursor_ = std::move(end);
    return budget;
  }
  rows_.put(std::string{row_key::garbage} + std::exchange(prefix_, {}),
            std::nullopt);
  return 1 + rows / dropped_rows_per_unit;
}

size_t row_sweeper::collect(size_t budget, bool may_drop) {
  if (prefix_.empty())
    take_prefix();
  if (prefix_.empty())
    return 0;
  if (is_pinned_)
    return measure(budget);
  auto& reader = rows_.reader();
  std::vector<std::string> doomed;
  size_t bytes = 0;
  auto has_room = true;
  auto drops = false;
  may_drop = may_drop && prefix_.rfind(row_key::all_data, 0) == 0;
  size_t value_bytes = 0;
  reader.scan(cursor_, prefix_end(prefix_),
              [&](std::string_view key, std::string_view value) {
                bytes += doomed.emplace_back(key).size();
                value_bytes += value.size();
                has_room = doomed.size() < budget && bytes < max_swept_bytes;
                drops = may_drop
                        && (doomed.size() >= min_dropped_rows
                            || value_bytes >= min_dropped_bytes);
                return has_room && !drops;
              });
  if (drops)
    return drop(budget);
  if (has_room)
    doomed.push_back(std::string{row_key::garbage}
                     + std::exchange(prefix_, {}));
  else
    cursor_ = doomed.back();
  for (auto& key : doomed)
    rows_.put(key, std::nullopt);
  // Long keys can use up the budget early.
  return has_room ? doomed.size() : std::max(doomed.size(), budget);
}

size_t row_sweeper::sweep(const execution_context& context, size_t budget,
                          size_t owed) {
  size_t count = 0;
  if (context.may_expire && rows_.notes().next_expiry_ms <= context.now_ms) {
    auto sweeping = context_for_chores(context);
    sweeping.fields_to_sweep = std::min(budget, fields_per_entry + owed);
    rows_.atomically(sweeping, [&](database& db) {
      count = expire(db, budget);
    });
  }
  // Garbage gets a share even while many keys expire.
  auto limit = std::max(budget, count + budget / 4);
  auto may_drop = context.features.has(feature::dropped_ranges)
                  && rows_.notes().size == nullptr;
  while (count < limit && has_garbage())
    count += collect(limit - count, may_drop);
  return count;
}

} // namespace covey::core
