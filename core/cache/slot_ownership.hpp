// Which node owns each slot of a cache keyspace, and since when
// (docs/internals/design/cache.md).

#pragma once

#include "covey/core/ring/cluster_view.hpp"

#include <cstdint>
#include <vector>

namespace covey::core {

/// One node's knowledge in one view. Immutable.
class slot_ownership {
public:
  struct slot {
    member_index owner = 0;
    /// Items from earlier eras are invalid.
    uint32_t first_era = 0;
    /// Until this time, an earlier owner may still serve the slot.
    uint64_t ready_us = 0;
  };

  /// `before` is from the last view that this process has used, which need not
  /// be the previous epoch; null if there is none. By `leases_end_us`, the
  /// leases of all earlier epochs have ended.
  slot_ownership(const placed_keyspace& ks, const slot_ownership* before,
                 uint64_t leases_end_us);

  const slot& at(uint16_t number) const {
    return slots_[number];
  }
  /// Increases whenever items become invalid.
  uint32_t era() const {
    return era_;
  }
  /// From this time on, no slot is served by an earlier owner.
  uint64_t ready_us() const {
    return ready_us_;
  }

private:
  std::vector<slot> slots_;
  uint64_t placements_;
  uint64_t emptied_us_;
  uint32_t era_ = 0;
  uint64_t ready_us_ = 0;
};

/// One slot of each member that owns any.
std::vector<uint16_t> slot_of_each_owner(const placed_keyspace& ks);

} // namespace covey::core
