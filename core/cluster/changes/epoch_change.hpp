// The changes that can be applied to an epoch (next_epoch.hpp).

#pragma once

#include "covey/core/cluster/access/access_change.hpp"
#include "covey/core/cluster/changes/cluster_space.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"

#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace covey::core {

struct add_keyspace {
  keyspace what;
  /// First removes a leaderless or read-only keyspace of this name.
  bool replaces = false;
};

/// What it has had until then, by the stamps of versions, does not count any
/// more.
struct empty_keyspace {
  std::string name;
  uint64_t emptied_us = 0;
  /// Nor does the keyspace itself.
  bool remove = false;
  /// Does not close the partitions of a linearizable keyspace first, so a
  /// majority of one that is only cut off goes on serving.
  bool force = false;
  /// Must equal the keyspace's option, so that only its follower empties a
  /// standby, and never after a promotion.
  uint32_t standby = 0;
};

/// Empties or removes a closing keyspace. Every partition must have committed
/// the settings of epoch `since`, or of a later one.
struct finish_closing {
  std::string name;
  epoch_id since;
  uint64_t emptied_us = 0;
};

/// A closing keyspace keeps its data, and serves again.
struct cancel_closing {
  std::string name;
};

/// Founds the target of a split. By default, the widest partition is split, and
/// in the middle of its slots.
struct begin_split {
  std::string name;
  std::optional<uint32_t> source{};
  /// The first slot of the target.
  std::optional<uint32_t> slot{};
  /// Only for an ordered keyspace, which needs it: the target gets the keys
  /// after this one, as `boundary_after` rounds it.
  std::optional<std::string> after_key{};
};

/// Begins to move all keys of a partition that a split has added into the
/// partition before it.
struct begin_merge {
  std::string name;
  uint32_t source = 0;
};

/// Decides the pending split or merge with the era `split`.
struct end_split {
  enum class outcome : uint8_t {
    /// The target must have all data, which also means that the source has
    /// stopped serving the range.
    publish,
    /// Replaces the target, or cancels the split after too many restarts.
    restart,
    cancel,
    /// As `restart`, but avoids the replicas of the old target.
    relocate,
    /// Deletes the source of a published merge.
    retire,
  };

  std::string name;
  uint64_t split = 0;
  outcome what = outcome::cancel;
  /// With `relocate`: sorted voter IDs to avoid instead of the old target's.
  std::vector<uint64_t> avoided{};
  /// For an operator's cancellation: the split may have started again since.
  bool includes_restarts = false;
};

/// Where a new member may stand: in the place of `gone`, which was removed. It
/// counts only on top of the epoch `in`: only of its members it is known that
/// they can do with it.
struct vacancy {
  epoch_id in;
  uuid gone;
};

/// `who` is new: its id was never a member's. Its state is not looked at.
struct add_member {
  member who;
  /// None: after all others.
  std::optional<vacancy> place{};
  /// The newest epoch format that it reads.
  uint32_t format = newest_epoch_format;
  /// The member waits for `start_joins`. Otherwise its join is a change of its
  /// own.
  bool is_batched = false;
};

/// It hands over its slots, then goes.
struct leave_member {
  uuid id;
};

/// It is gone for good, whatever was to become of it.
struct remove_member {
  uuid id;
};

/// `who` is new, as in add_member, and takes the place of `old`, which is gone
/// for good.
struct replace_member {
  uuid old;
  member who;
  std::optional<vacancy> place{};
  uint32_t format = newest_epoch_format;
  /// Of `who`, which the cluster has not heard from yet. 0: unknown.
  uint64_t disk_room = 0;
};

struct set_weight {
  uuid id;
  uint32_t weight = 1;
};

/// These members take connections elsewhere now.
struct set_addresses {
  std::vector<member_address> moved;
};

/// Nothing but the next id: who has no vote on the epoch that is next has one
/// on the epoch after it.
struct begin_votes_anew {};

/// The change of this member, under way since that epoch, is done: who was
/// joining is up, who was leaving is removed, the weight holds. Members that
/// were left behind (given_up.hpp) are lost for the changes that follow.
struct finish_change {
  uuid id;
  epoch_id since;
};

/// The first change that waits and gives up a member goes before that of this
/// one, under way since that epoch, which begins anew after it.
struct make_way {
  uuid id;
  epoch_id since;
};

/// The active change has run out of disk space. Its joining members wait again.
/// Any other change starts again, after the joins and changes that wait for it.
struct postpone_change {
  /// As in `finish_change`.
  uuid id;
  epoch_id since;
  /// The waiting members that may join first.
  std::vector<uuid> joiners{};
};

/// Moves slots to the disks that have more room, by changing ring shares.
struct adjust_ring_shares {};

/// Gives up the change of this member or replication group (`id_of_group`),
/// under way or waiting: who was joining is removed, who was leaving is up. The
/// rest of its batch starts again.
/// Refused where data is done without.
struct cancel_change {
  uuid id;
};

/// Does the same to several members in one epoch, or to none of them. Leaving
/// and removed members form one batch.
struct change_members {
  enum class verb : uint8_t { leave, remove, cancel };
  verb what = verb::leave;
  std::vector<uuid> ids;
};

/// Keeps waiting members from joining, or ends that. The end also admits the
/// members whose join is doubtful (join_doubts.hpp).
struct hold_joins {
  bool holds = true;
};

/// Those of `ids` that are waiting join as one batch. If the preference list of
/// some slot could not hold all old and new replicas, the later ones keep
/// waiting.
struct start_joins {
  std::vector<uuid> ids;
};

/// Starts the next generation among these alone; all others are removed, and
/// unfinished changes are given up. Only for a majority that is gone for good:
/// what the others alone held is lost. What is left is copied until every slot
/// has its homes again.
struct force_generation {
  std::vector<uuid> survivors;
};

/// The change that is under way does without the replicas of these: slots that
/// only they had begin anew, and are empty.
struct accept_loss {
  std::vector<uuid> members;
};

/// `who` adds and retires nodes from now on, and `before` does not any more.
/// Nobody: the cluster has no autoscaler.
struct name_scaler {
  uuid who;
  uuid before;
};

/// Nothing is to be added or retired, or again.
struct pause_scaling {
  bool paused = true;
};

/// Of `by`, who scales the cluster. Who is to be retired leaves with it.
struct order_scaling {
  uuid by;
  scaling_order what;
};

/// That order has been carried out, or is given up.
struct end_scaling {
  uuid by;
  epoch_id since;
  bool failed = false;
};

/// Founds the Raft groups of a linearizable keyspace from the configuration
/// file. Any other change would do so too.
struct found_keyspace {};

/// Gives three replicas to one group of keyspaces with a default replication.
struct grow_replication {};

/// The member's disk may have lost Raft state, so it votes under a new id.
struct replace_voter {
  uuid id;
  uint64_t voter = 0;
};

struct partition_move {
  std::string keyspace;
  uint32_t partition = 0;
  /// Nothing: the default leader.
  std::optional<member_index> leader{};
  /// The partition moves to the replicas of this slot. Nothing: it stays.
  std::optional<uint16_t> slot{};
};

/// Counts only on top of the epoch `base`, in which it was planned.
struct move_partitions {
  epoch_id base;
  std::vector<partition_move> moves;
};

struct set_balancing {
  bool pauses = true;
};

/// Gives the cache slots of some members to the others, or back.
struct suspend_cache_owners {
  /// The change is valid only on top of this epoch.
  epoch_id base;
  std::vector<member_index> members{};
  bool is_suspended = true;
};

/// Finishes an upgrade. It is refused if the epoch has a member that is not
/// among `checked`, the members whose programs are known to have the version.
struct raise_version {
  uint32_t version = newest_epoch_format;
  std::vector<uuid> checked;
};

/// Sets node settings for the whole cluster. An empty value removes one.
struct change_settings {
  cluster_settings values;
};

/// Stores the limits of a node's own configuration (cluster_limits.hpp). It is
/// refused if it would change nothing.
struct store_limits {
  /// They count only where the cluster has no value.
  cluster_settings implied;
  /// They also replace a lower value.
  cluster_settings written;
};

/// Makes several changes in one epoch, or none of them. A set without changes
/// makes no epoch: the keeper only confirms the present one with a majority.
struct change_set {
  using part = std::variant<add_keyspace, alter_keyspace, empty_keyspace,
                            access_change, change_settings>;

  std::vector<part> parts;
  /// The `description_hash` of the epoch for which the changes were planned.
  std::optional<uint64_t> base{};
};

using epoch_change = std::variant<
  add_keyspace, alter_keyspace, empty_keyspace, add_member, leave_member,
  remove_member, replace_member, set_weight, set_addresses, begin_votes_anew,
  finish_change, make_way, cancel_change, force_generation, accept_loss,
  name_scaler, pause_scaling, order_scaling, end_scaling, found_keyspace,
  replace_voter, access_change, change_members, hold_joins, start_joins,
  finish_closing, cancel_closing, begin_split, end_split, begin_merge,
  move_partitions, set_balancing, suspend_cache_owners, raise_version,
  change_settings, change_set, grow_replication, postpone_change,
  adjust_ring_shares, store_limits>;

/// The next epoch, or one line that says why there is none.
struct changed_epoch {
  std::optional<epoch> next;
  std::string error;
  /// The only error is that a keyspace has these settings already.
  bool is_unchanged = false;
  /// Set if the error is that this member's disk is too small.
  std::optional<member_index> lacks_room{};
};

} // namespace covey::core
