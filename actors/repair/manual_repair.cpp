#include "covey/actors/repair/manual_repair.hpp"

namespace covey {

namespace {

/// How long to wait for a busy peer, and for peers to connect after a restart.
constexpr uint64_t max_busy_ms = 30'000;
constexpr uint64_t max_peer_wait_ms = 10'000;

} // namespace

manual_repair::manual_repair(repair_context& cx, const wire::RepairRequest& in)
  : run(in.run()), cx_(cx), range_{static_cast<uint16_t>(in.first_slot()),
                                   static_cast<uint16_t>(in.last_slot())} {
  for (core::member_index m = 0; m < cx_.links.size(); ++m)
    for (const auto& group : cx_.groups) {
      auto [first, end] = slots_in(*cx_.shared_with({group.first, m}), range_);
      if (m == cx_.me || first == end)
        continue;
      jobs_.emplace_back(group.first, m);
      totals_.set_slots(totals_.slots() + static_cast<uint64_t>(end - first));
    }
  std::reverse(jobs_.begin(), jobs_.end());
}

std::optional<core::repair_task> manual_repair::next() {
  if (done() || cx_.now_ms() < not_before_ms_)
    return std::nullopt;
  for (; !jobs_.empty(); jobs_.pop_back()) {
    auto [group, peer] = jobs_.back();
    if (cx_.reachable(peer)) {
      auto [first, end] = slots_in(*cx_.shared_with(jobs_.back()), range_);
      return core::repair_task{
        {group, peer}, core::repair_reason::manual, {first, end}};
    }
    if (cx_.liveness->state_of(peer) != core::health::down
        && cx_.now_ms() < started_ms_ + max_peer_wait_ms)
      return std::nullopt;
    totals_.add_skipped(cx_.view->at(peer).name);
  }
  totals_.set_done(true);
  totals_.set_elapsed_ms(cx_.now_ms() - started_ms_);
  return std::nullopt;
}

void manual_repair::ended(const repair_session& session, errc error) {
  auto is_busy = error == errc::overloaded || error == errc::unavailable
                 || error == errc::timed_out || error == errc::stale_epoch;
  if (busy_since_ms_ == 0)
    busy_since_ms_ = cx_.now_ms();
  if (is_busy && cx_.now_ms() < busy_since_ms_ + max_busy_ms) {
    not_before_ms_ = cx_.now_ms() + cx_.config.retry_ms;
    return;
  }
  busy_since_ms_ = 0;
  jobs_.pop_back();
  session.add_progress(totals_);
  if (error != errc::none)
    totals_.add_skipped(cx_.view->at(session.task.peer).name);
}

wire::RepairReply manual_repair::poll() {
  polled_ms_ = cx_.now_ms();
  if (!done())
    totals_.set_elapsed_ms(polled_ms_ - started_ms_);
  return totals_;
}

} // namespace covey
