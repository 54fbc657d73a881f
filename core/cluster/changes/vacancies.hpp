// Which places of removed members may be given to others.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace covey::core {

/// Whether the place of `gone` may be another's as far as `x` knows: it was
/// removed, and no change or loss refers to it.
bool is_vacant(const epoch& x, const uuid& gone);

/// Remembers since which epoch members are removed. A place is free once all
/// who are there have settled in such an epoch (`move_state::settled`): until
/// then somebody may take the new member for the old one.
class vacancies {
public:
  /// The node goes by `x` from now on.
  void adopt(const epoch& x);

  /// Removed members of `x`, the newest that was adopted, whose places are
  /// free; first those that have been removed longest.
  std::vector<uuid> free_in(const epoch& x, const liveness_view& seen) const;

  /// Whether a place will be free soon, if none is: not while a member is down,
  /// or of a version that cannot do with it.
  bool will_be_free(const epoch& x, const liveness_view& seen) const;

  /// The member for which places wait longest.
  static member_index awaited(const epoch& x, const liveness_view& seen);

private:
  /// By the number of an epoch; a node that has just started knows no earlier
  /// one than its first.
  std::map<uuid, uint64_t> removed_in_;
};

} // namespace covey::core
