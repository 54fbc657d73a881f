#include "covey/actors/cluster/redial_planner.hpp"

#include "covey/core/flow/backoff.hpp"
#include "covey/core/flow/link_heartbeat.hpp"

#include <algorithm>

namespace covey {

redial_planner::action redial_planner::choose(uint64_t now_ms) const {
  const auto& peer = cx_.peer();
  const auto& epoch = cx_.view->epoch();
  if (peer.state == core::member_state::leaving)
    for (const auto& x : epoch.members)
      if (x.state == core::member_state::joining && x.port == peer.port
          && x.host == peer.host)
        return action::report_replaced;
  // The peer may not know this node's new address yet.
  auto moved
    = !cx_.node->cluster.addresses.moved(cx_.node->self, epoch).empty();
  auto wait_ms = cx_.config.neglect_ms / (moved ? 5 : 1);
  auto is_overdue
    = listening_since_ms_ != 0 && now_ms >= listening_since_ms_ + wait_ms;
  return cx_.node->me().name < peer.name || is_overdue ? action::dial
                                                       : action::probe;
}

uint64_t redial_planner::back_off_ms(uint64_t random) {
  uint32_t linked = 0;
  for (size_t m = 0; m < cx_.view->members(); ++m)
    linked += cx_.node->cluster.peers[m].up ? 1 : 0;
  auto max_ms = core::max_redial_ms(cx_.config.retry_max_ms,
                                    cx_.peers - std::min(cx_.peers, linked));
  return core::backoff_ms(retries_++, cx_.config.retry_min_ms, max_ms, random);
}

const core::member_address& redial_planner::next_address() {
  auto all = cx_.node->cluster.addresses.of(cx_.config.peer, cx_.view->epoch());
  return address_ = all[dials_++ % all.size()];
}

void redial_planner::on_dial_failed(const std::string& why) {
  constexpr size_t max_logged = 64;
  auto line = "peer-link: cannot reach " + cx_.peer().name + " at "
              + address_.host + ":" + std::to_string(address_.port)
              + ", will retry: " + why;
  if (logged_.size() < max_logged && logged_.insert(line).second)
    cx_.node->log->log(cx_.loss_level(), "{}", line);
}

void redial_planner::on_probed(bool refused, uint64_t now_ms) {
  if (refused || listening_since_ms_ == 0)
    listening_since_ms_ = refused ? 0 : now_ms;
}

void redial_planner::on_connected() {
  listening_since_ms_ = dials_ = retries_ = 0;
  logged_.clear();
}

} // namespace covey
