#include "covey/bench/members/network.hpp"

#include "covey/messages/gossip.hpp"

#include <utility>

namespace covey::bench {

void network::send(frame x) {
  count(x.content);
  if (sides_[x.from] != sides_[x.to] || drops(x.content))
    return;
  auto mixed = (seed_ + x.from * core::max_members + x.to) * 0x9e3779b97f4a7c15;
  auto arrival_ms = now_ms_ + 1 + (mixed >> 32) % max_delay_ms;
  in_flight_[arrival_ms % in_flight_.size()].push_back(std::move(x));
}

std::vector<frame> network::advance() {
  ++now_ms_;
  return std::exchange(in_flight_[now_ms_ % in_flight_.size()], {});
}

bool network::drops(const payload& x) {
  auto is_gossip = std::holds_alternative<core::probe>(x)
                   || std::holds_alternative<core::probe_answer>(x)
                   || std::holds_alternative<gossip_ptr>(x);
  return is_gossip && loss_(random_);
}

void network::count(const payload& x) {
  ++sent_.all;
  if (const auto* signal = std::get_if<link_signal>(&x)) {
    if (*signal == link_signal::ping || *signal == link_signal::pong)
      ++sent_.pings_and_pongs;
    else if (*signal == link_signal::hello || *signal == link_signal::knock)
      ++sent_.dials;
  } else if (const auto* gossip = std::get_if<gossip_ptr>(&x)) {
    sent_.gossip_bytes += counts_gossip_bytes ? serialize(**gossip).size() : 0;
  } else if (const auto* paxos = std::get_if<paxos_ptr>(&x)) {
    sent_.epoch_bytes += (*paxos)->value.size();
  } else if (const auto* notice = std::get_if<epoch_notice>(&x)) {
    sent_.epoch_bytes += notice->has_bytes ? notice->newest->bytes.size() : 0;
  }
}

} // namespace covey::bench
