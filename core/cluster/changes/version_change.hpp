// Decides when a cluster gets its version, and when an operator may raise it
// (docs/internals/design/upgrades.md).

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

#include <optional>
#include <string>
#include <vector>

namespace covey::core {

/// What a member said in its latest handshake with this process.
struct member_version {
  /// The session of that handshake is still open, so the member still runs the
  /// same program.
  bool is_connected = false;
  /// The newest feature level of its program. It is 0 if there has been no
  /// handshake.
  uint32_t newest = 0;
  /// Its cluster version, or the version that it offers while its data
  /// directory is new.
  uint32_t offered = 0;
};

/// By member index, with an entry for each member of the epoch and this node.
using member_versions = std::vector<member_version>;

/// The lowest offer among the current members that this node has met.
uint32_t lowest_offer(const epoch& x, const member_versions& members);

/// The version of a node on a new data directory, if `x` has none. The result
/// is nothing while it depends on a member that this node has not met.
std::optional<uint32_t> initial_version(const epoch& x,
                                        const member_versions& members);

/// The newest feature level among the programs of the current members.
uint32_t newest_installed(const epoch& x, const member_versions& members);

struct upgrade_obstacle {
  /// Names the members and the remedy. Empty if there is no obstacle.
  std::string text;
  /// Members are only unreachable; none is known to run an older release.
  bool is_temporary = false;
};

/// Why the cluster version cannot be raised to `target` now.
upgrade_obstacle obstacle_to_version(uint32_t target, const epoch& x,
                                     const member_versions& members);

/// Applies the change to `next`. Returns the reason to refuse it, if any.
std::string change(epoch& next, const raise_version& x);

} // namespace covey::core
