// DEL, EXISTS and the like on several keys of a leaderless keyspace.

#pragma once

#include "covey/actors/redis/session/redis_call.hpp"

namespace covey::redis {

/// Runs a command that has `flag::per_key`.
void sum_over_keys(redis_call& call);

} // namespace covey::redis
