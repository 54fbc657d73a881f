#include "covey/core/linearizable/rows/head_scan.hpp"

namespace covey::core {

bool scan_heads(database& db, key_span places, bool is_reverse,
                const row_visitor& visit) {
  auto& locks = db.notes().locks;
  auto lock = db.context().obeys_locks
                ? locks.find_lock(places.first, places.end, is_reverse)
                : std::nullopt;
  if (lock && is_reverse)
    places.first = std::string{*lock} + '\0';
  else if (lock)
    places.end = *lock;
  auto from = row_key::head_at(db.totals().generation, places.first);
  auto to = row_key::head_at(db.totals().generation, places.end);
  auto is_empty = true;
  // The load of a scan counts for its first key.
  auto& used_key = db.notes().key_buffer;
  db.notes().is_key_checked = false;
  auto count_row = [&](std::string_view row, std::string_view value) {
    if (is_empty)
      used_key = row;
    is_empty = false;
    return db.count_read(row.size() + value.size()) && visit(row, value);
  };
  if (from < to && is_reverse)
    db.changes().scan_backwards(from, to, count_row);
  else if (from < to)
    db.changes().scan(from, to, count_row);
  if (db.changes().failed())
    db.fail_damaged();
  if (is_empty)
    used_key = from;
  if (lock && is_empty && !locks.admits(*lock))
    db.fail(operation_status::locked, {});
  return lock.has_value();
}

} // namespace covey::core
