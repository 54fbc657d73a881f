// Where the partitions of linearizable keyspaces belong in an epoch.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/raft/configuration.hpp"

#include <functional>
#include <set>

namespace covey::core {

/// The id under which the member takes part in Raft groups.
raft::voter_id voter_of(const member& x);

/// The slot on whose replicas the keys of `slot` are stored. In a leaderless
/// keyspace, that is `slot` itself. `slot` is a `reported_slot`.
uint16_t placing_slot(const keyspace& ks, uint32_t slot);

struct partition_members {
  /// The first is the preferred leader.
  std::vector<member_index> voters;
  /// A joining member only learns until its join has finished, so that the
  /// join can be cancelled at any time.
  std::vector<member_index> learners;
};

/// A partition belongs on the replicas of one of its slots, less the members
/// that are being removed or whose loss was accepted.
class partition_placement {
public:
  /// `view` outlives this object.
  explicit partition_placement(const cluster_view& view);

  /// In these functions, the keyspace must have the partition `index`.
  partition_members members(const placed_keyspace& ks, uint32_t index) const;
  /// The members that have or get a replica.
  std::vector<member_index> holders(const placed_keyspace& ks,
                                    uint32_t index) const;
  raft::target target(const placed_keyspace& ks, uint32_t index) const;
  /// The last epoch that concerns the partition. Its leader logs a
  /// configuration and settings for no later one.
  epoch_id changed_in(const placed_keyspace& /*ks*/, uint32_t /*index*/) const {
    return view_.id();
  }

  /// Whether each partition has a voter for which `is_configured` holds.
  bool all_partitions_have(
    const std::function<bool(member_index)>& is_configured) const;

private:
  const cluster_view& view_;
  std::set<member_index> gone_;
};

/// Gives an instance and founders to the first keyspace that awaits them, and
/// places the target of a new split. `x` is valid.
void found_partitions(epoch& x);

/// Lets the partitions of `x` continue without its lost members, whose voter
/// ids become invalid. Pending splits are cancelled, because either side may
/// lose its part.
void accept_partition_loss(epoch& x);

} // namespace covey::core
