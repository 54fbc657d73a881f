// Which requests a keyspace can serve with the members that are up.

#pragma once

#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/actors/ports/keyspace_host.hpp"

#include <map>

namespace covey {

/// The level of the scope's writes. The keyspace must exist.
core::consistency write_level(const keyspace_host& host,
                              const keyspace_scope& scope);

/// Whether the scope reads or writes at a LOCAL level. The keyspace must exist.
bool uses_local_level(const keyspace_host& host, const keyspace_scope& scope);

/// Whether the scope writes at a LOCAL level, while a read-modify-write of
/// `key` lacks its majority across all data centres.
bool allows_only_plain_writes(const keyspace_host& host,
                              const keyspace_scope& scope,
                              std::string_view key);

/// How many replicas have a write once it is acknowledged.
uint32_t acknowledged_replicas(const keyspace_host& host,
                               const keyspace_scope& scope);

/// The voters of a partition, by the log of a replica.
struct logged_voters {
  /// Also counts those that were removed or have lost their disk.
  size_t count = 0;
  std::vector<core::member_index> members;
};

/// The cluster as one node sees it.
struct reachable_members {
  const core::cluster_view& view;
  core::member_index self;
  std::function<bool(core::member_index)> is_up;
  /// By keyspace ID and partition. They differ from the placement while a
  /// replica moves. Other partitions are judged by their placement.
  std::map<std::pair<uint32_t, uint32_t>, logged_voters> voters{};
};

reachable_members reachable_from(const keyspace_host& host);

/// Counts the slots that the scope cannot read, or cannot write.
uint32_t failed_slots(const reachable_members& members,
                      const keyspace_scope& scope);

bool is_in_minority(const reachable_members& members);

/// Whether the scope has failed slots, and another node may serve it better.
bool is_cut_off(const reachable_members& members, const keyspace_scope& scope);

/// Whether the keyspace has leaders. Only leaders report changes of keys, and
/// only their keyspaces serve nothing in a minority.
bool has_leaders(const keyspace_host& host, uint32_t keyspace);

/// Whether the keyspace stores its writes on disk.
bool is_durable(const keyspace_host& host, uint32_t keyspace);

} // namespace covey
