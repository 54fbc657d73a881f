// What sessions and transactions need to know about the pub/sub commands.

#pragma once

#include "covey/actors/redis/redis_commands.hpp"

namespace covey::redis {

/// A RESP2 connection with subscriptions accepts few commands. Returns the
/// reply to a valid request there, or nothing if the command runs as usual.
std::optional<core::reply> reply_to_subscriber(const redis_request& request);

/// What a PUBLISH or SPUBLISH command would reply now.
core::reply count_receivers(redis_host& host, uint32_t keyspace,
                            const std::string& channel, bool is_sharded);

} // namespace covey::redis
