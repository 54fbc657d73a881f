// The way from a client's database to its keyspace.

#pragma once

#include "covey/actors/ports/keyspace_client.hpp"
#include "covey/actors/redis/base/redis_client.hpp"
#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/actors/redis/base/redis_request.hpp"

namespace covey::redis {

keyspace_scope scope_of(const redis_host& host, const redis_client& client);
keyspace_client keyspace_of(redis_host& host, size_t database,
                            bool is_held = false);
/// Whether the client's requests wait out a stall. A client of the cluster port
/// tries other nodes instead, and nobody waits for the port's own commands.
inline bool holds_requests(const redis_client& client) {
  return !client.is_on_cluster_port && client.id != 0;
}

/// Set if `keyspace` runs this valid command line as one procedure call.
std::optional<call_access> access_of(const redis_host& host,
                                     const keyspace_client& keyspace,
                                     const core::command_spec& spec,
                                     const std::vector<std::string>& arguments);

/// The bound on the staleness of the client's reads in its database. 0 unless
/// it has sent READONLY, and the keyspace allows stale reads.
uint32_t staleness_limit_ms(const redis_host& host, const redis_client& client);

/// The database that is selected after `request` has run in `database`.
size_t database_after(const redis_host& host, const redis_request& request,
                      size_t database);

} // namespace covey::redis
