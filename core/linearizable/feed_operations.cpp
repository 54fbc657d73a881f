#include "covey/core/linearizable/feed_operations.hpp"

namespace covey::core {

namespace {

feed_position position_of_pin(database& db, snapshot_pins& pins, uint64_t pin,
                              uint64_t now_ms) {
  auto row = pins.use(pin, now_ms) ? pins.saved_row(pin, row_key::feed_state)
                                   : std::nullopt;
  if (auto state = row ? decode_feed_state(*row) : std::nullopt)
    return state->last;
  db.fail(operation_status::invalid,
          "the partition has no such snapshot, or took it while the feed was "
          "off; pin a new snapshot");
  return {};
}

} // namespace

feed_page run_feed_request(database& db, leader_rows& rows,
                           const feed_request& x, uint64_t now_ms) {
  const auto& context = db.context();
  auto& feed = rows.feed();
  if (feed.is_damaged())
    db.fail_damaged();
  // The target of the split may already have newer changes.
  if (x.what == feed_request::kind::locate && context.frozen_slots != 0)
    db.fail(operation_status::wrong_range, {});
  if (db.status() == operation_status::ok && !feed.follow_settings(context))
    db.fail(operation_status::invalid,
            "the keyspace has no change feed; turn it on with 'covey keyspace "
            "alter NAME --feed new'");
  if (db.status() != operation_status::ok)
    return {};
  const auto& state = feed.flush();
  feed_page page;
  if (x.what == feed_request::kind::locate) {
    page.position = x.snapshot != 0
                      ? position_of_pin(db, rows.pins(), x.snapshot, now_ms)
                      : state.last;
    if (auto totals = rows.pins().use(x.snapshot, now_ms))
      page.figures = {totals->keys, {}};
    page.is_at_end = page.position == state.last;
    page.first_key = context.split.keys.first;
    page.end_key = context.split.keys.end;
  } else {
    page = read_feed_page(db, state, x);
  }
  if (x.what == feed_request::kind::wait && page.is_at_end)
    feed.add_waiter(context.sender);
  page.first_slot = context.first_slot;
  if (x.what != feed_request::kind::read || x.after)
    page.end_slot = context.end_slot + context.frozen_slots;
  page.is_ordered = context.split.is_ordered;
  if (!x.key.empty() && !page.is_ordered)
    page.key_slot = slot_of(x.key, context.hash_tags);
  page.awaits_merge
    = context.split.is_merge && context.split.split_slot == context.end_slot;
  page.root_slot = context.root_slot;
  return page;
}

void save_feed_position(const execution_context& context, leader_rows& rows,
                        uint64_t pin) {
  if (!rows.feed().follow_settings(context))
    return;
  rows.feed().flush();
  rows.pins().save_row(pin, row_key::feed_state);
}

} // namespace covey::core
