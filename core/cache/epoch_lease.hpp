// A node's proof that no later epoch has given its cache slots to another node
// (docs/internals/design/cache.md).

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstdint>
#include <map>

namespace covey::core {

/// Grows with the cluster, so that a node's renewals stay few per second. A
/// later epoch never has a shorter one.
uint64_t lease_duration_us(const epoch& x);

/// All leases of earlier epochs have ended this long after `x` was committed.
/// It allows for clocks that run at different rates.
uint64_t lease_wait_us(const epoch& x);

/// So many voters include one of each majority.
size_t confirmations_needed(const epoch& x);

/// A voter confirms an epoch if it has neither adopted nor voted for a later
/// one. Times are on the holder's monotonic clock.
class epoch_lease {
public:
  /// True if the voters should be asked now. That is more often if `is_urgent`.
  bool starts_round(const epoch& current, uint64_t now_us, bool is_urgent);
  /// The voter has confirmed `current` or an earlier epoch, in response to a
  /// request that was sent at `asked_us`.
  void confirm(const epoch& current, const uuid& voter, uint64_t asked_us);
  /// The lease holds before this time.
  uint64_t end_us() const {
    return end_us_;
  }

private:
  std::map<uuid, uint64_t> confirmed_us_;
  uint64_t end_us_ = 0;
  uint64_t round_us_ = 0;
  epoch_id round_epoch_;
};

} // namespace covey::core
