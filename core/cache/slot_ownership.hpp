// Which node owns each slot of a cache keyspace, and since when
// (docs/internals/design/cache.md).

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"

#include <cstdint>
#include <vector>

namespace covey::core {

/// One node's knowledge in one view. Immutable. Of a cache that clients shard,
/// only the eras matter.
class slot_ownership {
public:
  struct slot {
    member_index owner = 0;
    /// Items from earlier eras are invalid.
    uint32_t first_era = 0;
    /// Until this time, an earlier owner may still serve the slot.
    uint64_t ready_us = 0;
    /// If `moved_in` is not 0, the previous owner stops once it has adopted the
    /// epoch of that number, and all owners before it stop by `earlier_us`.
    member_index previous = 0;
    uint64_t moved_in = 0;
    uint64_t earlier_us = 0;

    /// `adopted` is the number of an epoch that `previous` has adopted.
    bool is_released(uint64_t now_us, uint64_t adopted) const {
      return now_us >= ready_us
             || (moved_in != 0 && adopted >= moved_in && now_us >= earlier_us);
    }
  };

  struct arrival {
    /// The number of the view's epoch.
    uint64_t epoch = 0;
    /// The leases of all earlier epochs have ended by this time.
    uint64_t leases_end_us = 0;
  };

  /// `before` is from the last view that this process has used, which need not
  /// be the previous epoch; null if there is none.
  slot_ownership(const placed_keyspace& ks, const slot_ownership* before,
                 const arrival& view);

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
  bool is_client_sharded_;
  uint32_t era_ = 0;
  uint64_t ready_us_ = 0;
};

/// One slot of each member that owns any.
std::vector<uint16_t> slot_of_each_owner(const placed_keyspace& ks);

} // namespace covey::core
