// Decides when a node may rely on a copy of its data directory.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

namespace covey::core {

/// After a copy was taken, its original may have acknowledged writes and cast
/// votes together with any one other member. The copy is therefore current only
/// if every member confirms that it has seen no later state of this node. A
/// member that has seen one ends the check: the caller then repairs the disk.
class copy_check {
public:
  /// Members learn a node's commit count with a delay, so they cannot vouch for
  /// the last moments of a process that was running when it was copied. Such a
  /// copy waits until all members have been connected for this long. In that
  /// time the others elect leaders, without a vote from a log that may lack its
  /// end.
  static constexpr uint64_t settling_ms = 5'000;

  /// `was_running`: the node had not stopped cleanly when it was copied.
  copy_check(member_index self, bool was_running)
    : self_(self), was_running_(was_running) {}

  /// Records that `member`, whose newest epoch is `its_epoch`, has seen no
  /// later state of this node.
  void confirm(const uuid& member, const epoch_id& its_epoch);

  /// The members of `current` whose confirmation is missing.
  std::vector<member_index> awaited(const epoch& current) const;

  /// Whether the copy may lack leaderless writes of its original's last
  /// moments. Anti-entropy repair must then follow the check.
  bool needs_repair() const {
    return was_running_;
  }

  /// Whether the members have confirmed the copy. Call it periodically;
  /// `now_ms` is any monotonic clock.
  bool is_complete(const epoch& current,
                   const std::function<bool(member_index)>& is_connected,
                   uint64_t now_ms);

private:
  /// The other voters, except those whose data the cluster has abandoned.
  std::vector<member_index> needed(const epoch& current) const;

  member_index self_;
  bool was_running_;
  std::set<uuid> confirmed_;
  /// The newest epoch of any member that has confirmed. That epoch may have
  /// members of which the copy does not know.
  epoch_id newest_epoch_;
  /// Since when all needed members have confirmed and been connected.
  std::optional<uint64_t> settling_since_ms_;
};

} // namespace covey::core
