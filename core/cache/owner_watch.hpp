// Decides when the cache slots of a member move to the others, and back
// (docs/internals/design/cache.md).

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"

#include <functional>
#include <optional>
#include <vector>

namespace covey::core {

/// A wrong decision costs only items, because leases keep the owners apart.
/// Times are on the node's monotonic clock.
class owner_watch {
public:
  struct conditions {
    std::function<health(member_index)> health_of;
    /// The node could serve slots without waiting for earlier leases to end.
    bool is_ready = false;
    bool is_stopping = false;
    /// Failover is turned on, and all members can read the resulting epoch.
    bool may_suspend = false;
    /// Whether a member's network or processor is sick. A sick disk does not
    /// slow down a cache. Empty: no member is.
    std::function<bool(member_index)> is_slow = nullptr;
  };

  explicit owner_watch(member_index self) : self_(self) {}

  /// Call it several times a second, and before `decide`.
  void advance(const epoch& current, uint64_t now_us, bool has_lease);
  void heard_from(member_index m);
  /// The change to propose now, if any.
  std::optional<suspend_cache_owners> decide(const epoch& current,
                                             const conditions& now);

private:
  struct contact {
    uuid id;
    /// On the clock `running_us_`.
    uint64_t heard_us = 0;
    bool was_heard = false;
  };

  /// Leaves out the time in which this node was paused or had no lease.
  uint64_t silence_us(member_index m) const;
  bool has_failed(const epoch& current, member_index m, health state) const;

  member_index self_;
  std::vector<contact> contacts_;
  uint64_t now_us_ = 0;
  uint64_t running_us_ = 0;
  bool has_lease_ = false;
  epoch_id epoch_;
  /// No change is proposed before this time.
  uint64_t resume_at_us_ = 0;
  /// The last time at which no owner had failed.
  uint64_t healthy_us_ = 0;
};

} // namespace covey::core
