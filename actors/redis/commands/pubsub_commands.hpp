// What transactions need to know about the pub/sub commands.

#pragma once

#include "covey/actors/redis/base/redis_client.hpp"
#include "covey/actors/redis/base/redis_host.hpp"

namespace covey::redis {

/// The subscribers on other nodes that the reply of a PUBLISH or SPUBLISH
/// includes.
int64_t remote_receivers(redis_host& host, const redis_client& client,
                         const core::command_spec& spec,
                         std::string_view channel);

} // namespace covey::redis
