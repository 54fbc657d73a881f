// Where the partitions of linearizable keyspaces belong in an epoch.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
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

/// The slot on whose replicas a partition of the keyspace belongs.
uint16_t slot_of_partition(const keyspace& ks, uint32_t index);

/// Stores only what differs from the defaults. The partition must exist.
void set_place(keyspace& ks, const partition_move& x);

struct partition_members {
  /// The first is the preferred leader.
  std::vector<member_index> voters;
  /// A joining member only learns until its join has finished, so that the
  /// join can be cancelled at any time.
  std::vector<member_index> learners;
  /// As in `raft::target`: the ranks of the voters' data centres. Empty if they
  /// are all the same.
  std::vector<uint8_t> ranks{};

  /// So many voters at the front have the best rank.
  size_t count_preferred() const;
  /// Makes `leader` the first voter, if it is one of those.
  void prefer(member_index leader);
};

/// A partition belongs on the replicas of one of its slots, less the members
/// that are being removed or whose loss was accepted. Its voters are ranked by
/// the keyspace's `leaders`. Among the data centres that are not listed, one
/// with a majority of the voters comes first, once places are on.
class partition_placement {
public:
  /// `view` outlives this object.
  explicit partition_placement(const cluster_view& view);

  /// Of a partition at this slot that has the default leader.
  partition_members members_at(const placed_keyspace& ks, uint16_t slot) const;
  /// In these functions, the keyspace must have the partition `index`.
  partition_members members(const placed_keyspace& ks, uint32_t index) const;
  /// The members that have or get a replica.
  std::vector<member_index> holders(const placed_keyspace& ks,
                                    uint32_t index) const;
  raft::target target(const placed_keyspace& ks, uint32_t index) const;
  /// The last epoch that concerns the partition. Its leader logs a
  /// configuration and settings for no later one.
  epoch_id changed_in(const placed_keyspace& ks, uint32_t index) const {
    return ks.places.changed_in(index, view_.id());
  }

  /// Whether each partition has a voter for which `is_configured` holds.
  bool all_partitions_have(
    const std::function<bool(member_index)>& is_configured) const;

private:
  const cluster_view& view_;
  std::set<member_index> gone_;
};

/// Lets the partitions of `x` continue without its lost members, whose voter
/// ids become invalid. Pending splits are cancelled, because either side may
/// lose its part.
void accept_partition_loss(epoch& x);

} // namespace covey::core
