// The nodes to which cluster clients and Sentinel clients are sent.

#pragma once

#include "covey/actors/redis/redis_host.hpp"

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

/// This node, and the connected members that have a Redis port.
std::vector<core::member_index> redis_members(const redis_host& host);

/// The leader of database 0, or else the first member of this data centre.
/// Like the map, it names a sick member only if there is no other.
core::member_index sentinel_master(const redis_host& host);

/// Forty digits, as clients expect.
std::string node_id(const redis_host& host, core::member_index m);

} // namespace covey::redis
