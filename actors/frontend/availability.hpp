// Which requests a keyspace can serve with the members that are up.

#pragma once

#include "covey/actors/frontend/keyspace_host.hpp"
#include "covey/actors/frontend/keyspace_scope.hpp"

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

/// Counts the slots that the scope cannot read, or cannot write.
uint32_t failed_slots(const keyspace_host& host, const keyspace_scope& scope);

} // namespace covey
