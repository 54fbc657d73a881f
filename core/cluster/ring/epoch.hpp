// Epochs: who the members are and which keyspaces exist.

#pragma once

#include "covey/core/base/uuid.hpp"
#include "covey/core/cluster/access/access_policy.hpp"
#include "covey/core/cluster/ring/conflict_policy.hpp"
#include "covey/core/cluster/ring/epoch_id.hpp"
#include "covey/core/cluster/ring/eviction_policy.hpp"
#include "covey/core/cluster/ring/feature.hpp"
#include "covey/core/cluster/ring/feed_settings.hpp"
#include "covey/core/cluster/ring/level.hpp"
#include "covey/core/cluster/ring/partition_layout.hpp"
#include "covey/core/cluster/ring/partition_places.hpp"
#include "covey/core/cluster/ring/scaling_duty.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Index of a member in its epoch's list: its place. It keeps that for life;
/// once it was removed, another one may be given it.
using member_index = uint16_t;

/// That an epoch lists, removed ones included.
inline constexpr size_t max_members = 1024;
/// As long as no more are listed, no place is used again: small clusters never
/// see it, and nodes of commit 6568954 cannot follow.
inline constexpr size_t members_before_reuse = 256;

/// DO NOT REORDER: these numbers travel and are stored.
enum class member_state : uint8_t {
  up = 0,
  /// Admitted, but holds no slots yet and has no vote. Until a change names it,
  /// it is waiting to join.
  joining = 1,
  /// Still holds its slots and votes, until its change is finished.
  leaving = 2,
  /// For ever: its id never comes back, also once its place is another's.
  removed = 3,
};

/// The limits of a member's ring share. With fewer virtual nodes, its number of
/// slots would depend on chance.
inline constexpr uint32_t min_ring_share = 8;
inline constexpr uint32_t full_ring_share = 256;

/// A node as the epoch knows it.
struct member {
  uuid id;
  std::string name;
  std::string host;
  uint16_t port = 0;
  std::string rack;
  std::string data_centre;
  uint32_t weight = 1;
  member_state state = member_state::up;
  /// Its Raft voter id, once the one derived from `id` has been replaced.
  uint64_t voter = 0;
  /// It has failed or stopped, so the others own its cache slots.
  bool is_cache_suspended = false;
  /// It was admitted for an order of the autoscaler, which may retire it again.
  bool is_autoscaled = false;
  /// Its virtual nodes for each unit of weight. The planner lowers the share of
  /// a member whose disk is too small for its slots.
  uint32_t ring_share = full_ring_share;
  /// Its share once the active change has finished.
  uint32_t next_ring_share = full_ring_share;
};

inline uint32_t ring_share_percent(const member& x) {
  return 100 * x.ring_share / full_ring_share;
}

/// Where a member takes connections.
struct member_address {
  uuid id;
  std::string host;
  uint16_t port = 0;
};

inline bool operator==(const member_address& x, const member_address& y) {
  return x.id == y.id && x.port == y.port && x.host == y.host;
}
inline bool operator!=(const member_address& x, const member_address& y) {
  return !(x == y);
}

/// Whether slots may lie at `x`.
inline bool holds_slots(const member& x) {
  return x.state == member_state::up || x.state == member_state::leaving;
}

/// Whether `x` has a vote on the epoch after.
inline bool votes(const member& x) {
  return holds_slots(x);
}

/// DO NOT REORDER: these numbers travel and are stored.
enum class change_kind : uint8_t {
  /// `member` is joining.
  join = 1,
  /// `member` is leaving, and hands over its slots itself.
  leave = 2,
  /// `member` is leaving, and will not come back: others have its data.
  remove = 3,
  /// `member` is joining in the place of `other`, which is leaving.
  replace = 4,
  /// `member` is to have `weight`. If it has that weight already, only ring
  /// shares change.
  weight = 5,
  /// `member` and others were given up by force: those that are left copy what
  /// is left from each other.
  recover = 6,
  /// The keyspaces of a replication group are to have `replication`.
  replication = 7,
};

inline constexpr uint32_t max_replicas = 16;

/// How many replicas, where. Either `total` over the whole cluster, spread over
/// data centres and racks as far as they go, or a number for each data centre.
struct replication_spec {
  uint32_t total = 0;
  std::map<std::string, uint32_t> per_data_centre;

  uint32_t replicas() const;
};

inline bool operator==(const replication_spec& x, const replication_spec& y) {
  return x.total == y.total && x.per_data_centre == y.per_data_centre;
}
inline bool operator!=(const replication_spec& x, const replication_spec& y) {
  return !(x == y);
}

/// Canonical text: "3", or "dc1:3,dc2:2" sorted by data centre.
std::string to_string(const replication_spec& x);
/// Parses either text form; nothing if malformed, zero, or over `max_replicas`.
std::optional<replication_spec> parse_replication(std::string_view text);
/// Id of the replication group that `x` has from the start: 32 bits of the hash
/// of its text, frozen.
uint32_t group_id(const replication_spec& x);

/// A change of the members, or of where slots lie at them, that takes longer
/// than its decision, since slots have to move first.
struct member_change {
  change_kind kind = change_kind::join;
  /// Of replication: `id_of_group`.
  uuid member;
  /// Only of replace.
  uuid other;
  /// Only of weight.
  uint32_t weight = 0;
  /// The epoch that it came with; once it is the first, that in which it became
  /// so: since then slots move for it.
  epoch_id since;
  /// Only of replication.
  replication_spec replication{};
};

/// Stands for a replication group where changes name a member.
inline uuid id_of_group(uint32_t group) {
  return {0, group};
}

/// A hundred years.
inline constexpr uint64_t max_default_ttl_s = 3'153'600'000;

inline constexpr uint32_t default_cache_mb = 64;
inline constexpr uint32_t max_cache_mb = 1 << 20;

/// Who chooses the node that stores an item of a cache.
enum class cache_sharding : uint8_t {
  /// The owner of the key's slot stores it, and other nodes forward requests.
  cluster,
  /// The node that receives it stores it. No slot has an owner.
  client,
};

/// Limits on a keyspace in the whole cluster. 0 means no limit.
struct keyspace_quota {
  /// Of one copy of the data.
  uint32_t max_mb = 0;
  /// Requests per second.
  uint32_t max_rate = 0;

  bool is_set() const {
    return max_mb != 0 || max_rate != 0;
  }
  bool operator==(const keyspace_quota& x) const {
    return max_mb == x.max_mb && max_rate == x.max_rate;
  }
};

struct keyspace { // NOLINT(*.Padding): few exist, and topics order the fields
  std::string name;
  replication_spec replication;
  conflict_policy policy = conflict_policy::siblings;
  consistency default_read{consistency_level::quorum, 0};
  consistency default_write{consistency_level::quorum, 0};
  /// Puts that state neither count homes only.
  bool strict_puts = false;
  /// Zero means that values do not expire by themselves.
  uint64_t default_ttl_s = 0;
  bool hash_tags = false;
  /// Somebody has emptied it: versions with this stamp or an earlier one do not
  /// count. Zero: nobody has.
  uint64_t emptied_us = 0;
  /// Nobody can use it until it is added again. It stays in the epoch, for
  /// nodes that were away may have versions of before.
  bool removed = false;
  /// The replication group that its records are stored under, once that is not
  /// the one of its replication: this was changed. Else zero.
  uint32_t own_group = 0;
  /// Gateways refuse writes, for example while the keyspace is being copied.
  bool read_only = false;
  // Only of a linearizable keyspace.
  /// The number of initial partitions: a power of two.
  uint32_t partitions = 1;
  /// The number of the epoch that founded its Raft groups; 0 before that.
  uint64_t instance = 0;
  /// The sorted voter ids with which every partition starts.
  std::vector<uint64_t> founders{};
  /// The number of the last epoch that accepted data loss, or 0.
  uint64_t recovery_era = 0;
  /// The epoch that began to empty or remove it, which ends once the logs of
  /// all its partitions say that they are closed. Zero otherwise.
  epoch_id closing_since{};
  /// It is closing in order to be removed.
  bool closes_for_good = false;
  // Only of a cache keyspace.
  /// The memory for its items on each node.
  uint32_t cache_mb = default_cache_mb;
  /// The number of epochs that have changed the owners of its slots, or its
  /// `sharding`.
  uint64_t placements = 0;
  /// Only a linearizable keyspace can turn it on.
  feed_settings feed{};
  partition_layout layout{};
  keyspace_quota quota{};
  partition_places places{};
  /// The cluster had fewer than three members, and no setting has chosen
  /// `replication`, so it grows with the third (default_replication.hpp).
  bool has_default_replication = false;
#define COVEY_RELEASED_OPTION(...)
#define COVEY_KEYSPACE_OPTION(tag, type, member, initial, ...)                 \
  type member = initial;
#include "covey/core/cluster/ring/keyspace_options.def"

  bool is_closing() const {
    return closing_since.number != 0;
  }
  bool is_linearizable() const {
    return policy == conflict_policy::linearizable;
  }
  /// Only the keys of one slot are certain to be in the same partition.
  bool has_slot_rules() const {
    return partitions > 1 || layout.may_split;
  }
  bool is_mergeable() const {
    return policy == conflict_policy::mergeable;
  }
  bool evicts() const {
    return eviction != eviction_policy::noeviction && quota.max_mb != 0;
  }
  bool is_cache() const {
    return policy == conflict_policy::cache;
  }
  /// Only a cache can be.
  bool is_client_sharded() const {
    return sharding == cache_sharding::client;
  }
};

inline constexpr uint32_t max_partitions = 1024;

inline bool awaits_founding(const keyspace& x) {
  return x.is_linearizable() && !x.removed && x.instance == 0;
}

/// The replication group of `x`: keyspaces of one have the same homes.
uint32_t group_of(const keyspace& x);

struct epoch;

/// Whether a Raft group may have counted the vote of a member of `x`.
bool has_had_partitions(const epoch& x);

/// Id of the keyspace called `name`: 32 bits of the hash of it, frozen.
uint32_t keyspace_id(std::string_view name);

/// Values of node settings by their full names, such as "log.level". Numbers
/// are decimal, and no value has quotes.
using cluster_settings = std::map<std::string, std::string>;

/// Immutable once built; shared by every actor of a node.
struct epoch {
  epoch_id id;
  std::string cluster;
  /// Those of epoch 1 sorted by name, then those that came later, unless they
  /// have the place of one that was removed. Names and addresses are unique
  /// among those that are neither removed nor being replaced.
  std::vector<member> members;
  /// Sorted by name.
  std::vector<keyspace> keyspaces;
  /// Unfinished: the first is under way, the others wait for it. Consecutive
  /// entries with the same `since` are a batch, which counts as one change.
  std::vector<member_change> changes;
  /// Members whose replicas the change under way does without, since an
  /// operator has accepted that they are gone: sorted ids.
  std::vector<uuid> lost;
  scaling_duty scales;
  access_policy access{};
  /// An operator keeps new members waiting, so that they join as one batch.
  bool holds_joins = false;
  /// An operator keeps the balancer from moving partitions.
  bool pauses_balancing = false;
  /// The cluster version: the feature level that every member must have, and
  /// may use. It is 0 in the epochs from before all founders of a new cluster
  /// had met, and in those of a cluster that was just migrated.
  uint32_t version = 0;
  /// They apply on each node whose own configuration does not have them.
  cluster_settings settings{};

  const keyspace* find_keyspace(std::string_view name) const;
  const keyspace* find_keyspace(uint32_t id) const;
  /// The member called `name` now, never a removed one; during a replacement
  /// under one name the new one.
  std::optional<member_index> find_member(std::string_view name) const;
  /// Also a removed one.
  std::optional<member_index> find_member(const uuid& id) const;
};

/// Hash of everything in the epoch: equal on nodes that agree. States and
/// changes count only once there are some.
uint64_t epoch_hash(const epoch& x);

/// Whether a node that knows `from` may go on with `to`: a later epoch of the
/// same cluster in which every member kept its index and removed ones stayed so
/// or have made room for others.
bool continues(const epoch& from, const epoch& to);

/// Whether `y`, which follows `x` in the list of changes, is in its batch.
bool in_one_batch(const member_change& x, const member_change& y);
/// The index after the last entry of the batch that includes entry `first`.
size_t end_of_batch(const epoch& x, size_t first = 0);
/// The entries of the change that is under way.
std::vector<member_change> active_batch(const epoch& x);
/// The number of unfinished changes, counting each batch once.
size_t count_changes(const epoch& x);
/// The joining members that no change names yet.
std::vector<member_index> waiting_members(const epoch& x);
/// Applies the first change of `x`, and drops it and the lost members.
void apply_first_change(epoch& x);

/// `x` as it will be once all its changes are finished; its id stays.
epoch target_of(const epoch& x);

/// The members of `x` as slots lay before its first change: lost ones, too,
/// hold some.
std::vector<member> members_before_change(const epoch& x);

/// By member index: whether its replicas are done without.
std::vector<bool> lost_members(const epoch& x);

/// The member that a change of `x` gives up, if any: it hands over nothing.
std::optional<member_index> given_up(const epoch& x, const member_change& c);

/// The members of `x` as they will be once its first change is finished, which
/// is under way; as they are if there is none.
std::vector<member> members_after_change(const epoch& x);
/// Likewise its keyspaces, and the replication of one of them.
std::vector<keyspace> keyspaces_after_change(const epoch& x);
const replication_spec& replication_after_change(const epoch& x,
                                                 const keyspace& ks);

/// `members_after_change`, in which only the owners of cache slots hold slots.
/// Caches use no disk, so all members have full ring shares.
std::vector<member> cache_members(const epoch& x);

/// Whether `c` only moves slots to disks with more room.
bool only_changes_shares(const epoch& x, const member_change& c);

/// The names of those whose replication `c` changes, without removed ones.
std::vector<std::string> keyspaces_of(const epoch& x, const member_change& c);

inline constexpr size_t max_changes = 16;

/// One line for each thing that makes `x` unusable, naming it: no members, two
/// members of one name or one address, a weight outside 1 to 64, no keyspaces,
/// two keyspaces or groups whose ids collide, a data centre without members, a
/// replication above the number of members (of a data centre), changes that do
/// not fit the states of their members. In a generation that was begun by force
/// there may be fewer members than replicas. Empty if sound.
std::vector<std::string> validate(const epoch& x);

} // namespace covey::core
