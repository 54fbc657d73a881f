#include "covey/core/linearizable/pin_operations.hpp"

#include "covey/core/linearizable/feed_operations.hpp"

namespace covey::core {

namespace {

std::string pin_idle_minutes() {
  return std::to_string(snapshot_pins::idle_limit_ms / 60'000) + " minutes";
}

} // namespace

operation_result too_many_pins() {
  return {operation_status::invalid,
          {},
          "a partition can have at most "
            + std::to_string(snapshot_pins::max_pins)
            + " snapshots, and a user "
            + std::to_string(snapshot_pins::max_pins_per_user)
            + "; wait for another backup to finish, or " + pin_idle_minutes()
            + " if one was killed"};
}

operation_result missing_pin() {
  return {operation_status::invalid,
          {},
          "the partition no longer has the snapshot: it was not read for "
            + pin_idle_minutes()
            + ", one write replaced too much data, or the keyspace was "
              "emptied; start again"};
}

std::string run_pin_request(database& db, leader_rows& rows,
                            const pin_request& x, uint64_t now_ms) {
  // The range of a pinned partition must not change.
  if (x.action == snapshot_action::pin && db.context().is_changing_range())
    db.fail(operation_status::wrong_range, {});
  if (db.status() != operation_status::ok)
    return {};
  auto is_new = !rows.pins().use(x.snapshot, now_ms);
  if (x.action == snapshot_action::release)
    rows.pins().release(x.snapshot);
  else if (!rows.pins().take(x.snapshot, db.totals(), now_ms))
    db.fail(operation_status::invalid, too_many_pins().bytes);
  else if (is_new)
    save_feed_position(db.context(), rows, x.snapshot);
  return encode(page_result{{}, db.context().end_slot, {}});
}

} // namespace covey::core
