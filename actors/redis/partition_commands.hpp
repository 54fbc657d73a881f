// Transactions and whole-database commands on a linearizable keyspace.

#pragma once

#include "covey/actors/redis/connection_state.hpp"

namespace covey::redis {

/// Adds the keys in `call.arguments` to those that the connection watches.
void watch_at_leader(redis_call& call, const core::keyspace& ks);

/// Runs the commands as one atomic operation, unless a watched key has changed.
/// A transaction that cannot be atomic is refused whole.
void exec_at_leader(redis_call& call, const core::keyspace& ks,
                    std::vector<redis_request> requests,
                    const watched_keys& watched);

/// Runs a command without keys on each partition of `ks`. Replies with the sum
/// of the replies if they are integers, and otherwise with one of them.
void run_on_all_partitions(redis_host& host, const core::keyspace& ks,
                           const redis_request& request, reply_to done);

} // namespace covey::redis
