// What sessions and transactions need to know about the pub/sub commands.

#pragma once

#include "covey/actors/redis/redis_commands.hpp"

namespace covey::redis {

/// A RESP2 connection with subscriptions accepts few commands. Returns the
/// reply to a valid request there, or nothing if the command runs as usual.
std::optional<core::reply> reply_to_subscriber(const redis_request& request);

/// Passes to `done` what a PUBLISH or SPUBLISH command would reply now.
void count_receivers(redis_host& host, uint32_t keyspace,
                     core::published_message message, reply_to done);

} // namespace covey::redis
