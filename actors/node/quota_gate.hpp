// Counts one actor's requests, and applies the quotas of their keyspaces.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/ports/keyspace_host.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>

namespace covey {

class quota_gate {
public:
  explicit quota_gate(node_context_ptr node) : node_(std::move(node)) {}

  /// Counts a request of a client. False if it exceeds the rate quota. With a
  /// `pause`, the client is slowed down instead, as long as that suffices.
  bool admits(const core::placed_keyspace& ks, rate_pause* pause = nullptr);
  /// Implements `keyspace_host::charge_request`. An unknown keyspace fails
  /// later.
  std::optional<core::reply> charge(const keyspace_host& port,
                                    uint32_t keyspace, rate_pause* pause);
  /// Call it on every tick, if `admits` is given pauses.
  void end_pauses();
  /// Null unless the keyspace has reached its size quota. Otherwise the counter
  /// of the writes that were refused for that reason.
  std::atomic<uint64_t>* size_rejections(const core::placed_keyspace& ks);
  /// As in core::is_far_over_quota.
  bool is_far_over(const core::placed_keyspace& ks);

private:
  bool takes_turn(keyspace_meter& x, uint32_t max_rate, rate_pause* pause);
  keyspace_meter& meter(uint32_t keyspace);

  node_context_ptr node_;
  std::unordered_map<uint32_t, keyspace_meter*> meters_;
  /// By the time of their end. At most one for each connection.
  std::multimap<uint64_t, std::function<void()>> pauses_us_;
};

/// The error text for a request that `quota_gate::admits` has refused.
std::string over_rate_text(const core::keyspace& ks);

} // namespace covey
