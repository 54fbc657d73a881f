// Transactions on a linearizable keyspace.

#pragma once

#include "covey/actors/redis/session/connection_state.hpp"

namespace covey::redis {

/// Whether the connection's open transaction can be one call in the pipeline of
/// its partition, instead of running alone.
bool is_pipelined_block(redis_host& host, const connection_state& connection);

/// Runs the commands as one atomic operation, unless a watched key has changed.
/// A transaction that cannot be atomic is refused whole.
void exec_at_leader(redis_call& call, std::vector<redis_request> requests,
                    const watched_keys& watched);

} // namespace covey::redis
