// What other commands need from those on a whole keyspace.

#pragma once

#include "covey/actors/redis/session/redis_call.hpp"

namespace covey::redis {

/// Replies with up to `limit` keys of a slot as CLUSTER KEYSLOT computes it, or
/// without a limit with their number.
void report_slot(redis_call& call, uint32_t slot, std::optional<size_t> limit);

} // namespace covey::redis
