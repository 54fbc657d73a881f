// The keys that make the retries of a call apply once.

#pragma once

#include "covey/core/dynamodb/rows/leader_call.hpp"

namespace covey::core::dynamodb {

/// Takes a `write_mode` (u8), the SHA-256 of a transaction and any stamp.
/// Replies with a `token_state` (u8) and the stored stamp.
void use_token(leader_call& call);
/// Takes the number of the attempt that has stored a result, or 0 if that was
/// for another table, and the number of an attempt that has met the result
/// (varints). Then follows a name for the call, in case it is a new one (u64).
/// Replies with an `attempt_verdict` (u8), and the name of the latest call
/// (u64), which is 0 for the call that has stored the result.
void record_attempt(leader_call& call);

} // namespace covey::core::dynamodb
