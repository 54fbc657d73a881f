#include "covey/core/linearizable/mark_operations.hpp"

namespace covey::core {

feed_page run_mark_request(database& db, leader_rows& rows,
                           const mark_request& x) {
  const auto& context = db.context();
  db.notes().is_background = true;
  // The keys that a split or merge is moving would be counted twice or never.
  if (context.is_changing_range())
    db.fail(operation_status::wrong_range, {});
  if (x.writes && x.token != context.standby)
    db.fail(operation_status::read_only,
            "the keyspace was promoted, or has another follower");
  std::string mark{db.get_row(row_key::standby_mark).value_or("")};
  if (db.status() != operation_status::ok)
    return {};
  if (x.writes && mark == x.expected && mark != x.next) {
    mark = x.next;
    rows.put(row_key::standby_mark,
             mark.empty() ? std::nullopt : std::optional{mark});
  }
  feed_page page;
  page.first_slot = context.first_slot;
  page.end_slot = context.end_slot;
  page.figures = {db.totals().keys, std::move(mark)};
  return page;
}

} // namespace covey::core
