// What FUNCTION shares with SCRIPT.

#pragma once

#include "covey/actors/redis/session/redis_call.hpp"

namespace covey::redis {

/// SCRIPT KILL. As in Redis, the selected database does not matter.
void kill_scripts(redis_call& call);

} // namespace covey::redis
