// The table of the Redis port.

#pragma once

#include "covey/core/redis/command_catalog.hpp"

namespace covey::redis {

/// Every command: the value commands of core/redis, and the rows of this
/// folder.
const core::command_catalog& redis_commands();

} // namespace covey::redis
