// Applies rate quotas to the clients of one worker's port.

#pragma once

#include "covey/actors/node/quota_gate.hpp"
#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/actors/ports/rate_pause.hpp"

#include <map>

namespace covey::runtime {

class port_quotas {
public:
  explicit port_quotas(const node_context_ptr& node) : gate_(node) {}

  /// Implements `keyspace_host::charge_request`. An unknown keyspace fails
  /// later.
  std::optional<core::reply> charge(const keyspace_host& port,
                                    uint32_t keyspace, rate_pause* pause) {
    const auto* ks = port.view().find_keyspace(keyspace);
    if (ks == nullptr)
      return std::nullopt;
    auto until_us = gate_.admit(*ks, pause != nullptr);
    if (!until_us)
      return port.error_reply({errc::throttled, false, over_rate_text(*ks)});
    if (pause != nullptr && *until_us != 0)
      pauses_us_.emplace(*until_us, pause->begin());
    return std::nullopt;
  }
  /// Call it on every tick, with the node's `wall_us`.
  void end_pauses(uint64_t now_us) {
    // A session may begin its next pause in the call.
    while (!pauses_us_.empty() && pauses_us_.begin()->first < now_us)
      pauses_us_.extract(pauses_us_.begin()).mapped()();
  }

private:
  quota_gate gate_;
  /// By the time of their end. At most one for each connection.
  std::multimap<uint64_t, std::function<void()>> pauses_us_;
};

} // namespace covey::runtime
