// How the policy and the consistency level of a leaderless keyspace change
// what the port does with a command.

#pragma once

#include "covey/actors/redis/redis_commands.hpp"

#include <optional>

namespace covey::redis {

/// Whether a mergeable keyspace has this command of the leaderless policies.
/// `arguments` must hold at least its name.
bool is_mergeable(const core::command_spec& spec,
                  const std::vector<std::string>& arguments);

/// The error for a valid request that `database` refuses because it is
/// mergeable.
std::optional<core::reply> merge_refusal(const redis_host& host,
                                         size_t database,
                                         const redis_request& request);

/// Whether the client reads or writes `ks` at a LOCAL level.
bool uses_local_level(const redis_client& client, const core::keyspace& ks);

/// Whether this is a DEL at a LOCAL level that cannot be atomic, because a
/// majority of a key's replicas across all data centres is down.
bool deletes_locally(const redis_host& host, const redis_client& client,
                     const core::command_spec& spec,
                     const std::vector<std::string>& arguments);

/// Runs such a DEL as reads, for the reply, and plain deletes.
void delete_locally(redis_call& call);

} // namespace covey::redis
