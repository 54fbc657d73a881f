// What sessions need to know about the pub/sub commands.

#pragma once

#include "covey/actors/redis/session/command_runner.hpp"

namespace covey::redis {

/// A RESP2 connection with subscriptions accepts few commands. Returns the
/// reply to a valid request there, or nothing if the command runs as usual.
std::optional<core::reply> reply_to_subscriber(const redis_request& request);

/// The subscribers on other nodes that the reply of a PUBLISH or SPUBLISH
/// includes.
int64_t remote_receivers(redis_host& host, const redis_client& client,
                         const core::command_spec& spec,
                         std::string_view channel);

} // namespace covey::redis
