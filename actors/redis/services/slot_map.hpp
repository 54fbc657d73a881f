// The nodes to which cluster clients and Sentinel clients are sent.

#pragma once

#include "covey/actors/ports/keyspace_client.hpp"
#include "covey/actors/redis/base/redis_client.hpp"
#include "covey/actors/redis/base/redis_host.hpp"

namespace covey::redis {

/// Adjacent slots, and the member that clients should send them to.
struct slot_run {
  uint32_t first = 0;
  uint32_t last = 0;
  core::member_index home = 0;
  /// The other voters of the partition, if the client may read from them.
  std::vector<core::member_index> replicas{};
};

/// Covers all slots in order, unless the keyspace does not exist. Every member
/// that clients may use has at least one slot, or is listed as a replica.
std::vector<slot_run> slot_map(const redis_host& host,
                               const redis_client& client);

/// For `redis.port`, where every node counts and lists all keys: the member
/// with the most slots gets them all, and the others become its replicas.
std::vector<slot_run> with_one_master(const std::vector<slot_run>& runs);

/// False while the nodes may disagree about `own_slots`, because a partition
/// has no leader or has just got another.
bool are_own_slots_settled(const redis_host& host, const redis_client& client);

/// The slots whose keys this node counts and lists for the client; null: all.
/// The slot that the map gives to a member that leads nothing stays with its
/// leader, so that all nodes agree.
std::shared_ptr<const slot_set> own_slots(const redis_host& host,
                                          const redis_client& client);

/// The runs of the map whose master is another node that leads them, as far as
/// this node can tell. Empty unless the keyspace has leaders.
std::vector<slot_run> runs_of_other_leaders(const redis_host& host,
                                            uint32_t keyspace);

/// This node, and the connected members that have a Redis port.
std::vector<core::member_index> redis_members(const redis_host& host);

/// The leader of database 0, or else the first member of this data centre.
/// Like the map, it names a sick member only if there is no other.
core::member_index sentinel_master(const redis_host& host);

/// Forty digits, as clients expect.
std::string node_id(const redis_host& host, core::member_index m);

} // namespace covey::redis
