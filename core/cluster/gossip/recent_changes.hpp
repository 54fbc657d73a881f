// The rows that a node pushes to its peers without being asked.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstdint>
#include <vector>

namespace covey::core {

/// A change is pushed for a limited number of offers. Members that miss it find
/// it by comparing digests.
class recent_changes {
public:
  static constexpr size_t max_per_offer = 32;

  /// `urgent`: it concerns a failure or a recovery. After a new epoch every row
  /// changes, and that must not delay these.
  void note(member_index m, bool urgent, size_t cluster_size);
  /// The members for the next offer: urgent changes first, then the newest.
  std::vector<member_index> next_offer();

private:
  struct change {
    bool urgent = false;
    uint8_t offers_left = 0;
    member_index member = 0;
  };

  /// Ordered by member.
  std::vector<change> changes_;
};

} // namespace covey::core
