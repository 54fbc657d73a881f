// Transactions on a linearizable keyspace.

#pragma once

#include "covey/actors/redis/services/message_publisher.hpp"
#include "covey/actors/redis/session/command_runner.hpp"

namespace covey::redis {

/// What EXEC uses in a linearizable keyspace.
struct exec_services {
  command_runner& runner;
  script_calls& scripts;
  message_publisher& publisher;
};

/// Runs the commands as one atomic operation, unless a watched key has changed.
/// A transaction that cannot be atomic is refused whole.
void exec_at_leader(redis_call& call, const exec_services& with,
                    std::vector<redis_request> requests,
                    const watched_keys& watched);

} // namespace covey::redis
