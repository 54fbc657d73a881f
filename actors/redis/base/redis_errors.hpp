// The errors that the Redis port itself replies with.

#pragma once

#include "covey/core/redis/command_spec.hpp"

namespace covey::redis {

inline constexpr const char* too_many_clients
  = "ERR max number of clients reached";
inline constexpr const char* client_memory_full
  = "OOM the node has no memory left for client buffers: send less at a time, "
    "or raise limits.answers-mb";

/// The error for a limit on the port's own memory. `text` begins with OOM.
inline core::reply out_of_memory(const char* text = client_memory_full) {
  return core::reply::failure({errc::overloaded, false, text});
}

/// The error for a command that the selected keyspace's policy does not have.
core::reply needs_linearizable(const core::command_spec& spec);
inline constexpr const char* cross_slot_error
  = "CROSSSLOT Keys in request don't hash to the same slot";

/// The `number` that marks a nil as `no_reply`. An ordinary nil has the number
/// 0, and `reply::null_array` has 1.
inline constexpr int64_t no_reply_marker = 2;

/// Nothing is sent for this reply: the connection is closing, or the command
/// has sent its replies itself.
inline core::reply no_reply() {
  return {core::reply::kind::nil, no_reply_marker, {}, {}};
}
inline bool is_no_reply(const core::reply& x) {
  return x.what == core::reply::kind::nil && x.number == no_reply_marker;
}

/// The only function that turns a failure into a Redis error.
[[gnu::cold]] core::reply error_of(const request_failure& x);
/// The reply of a command that has failed with `error` after writing something.
core::reply partly_applied(const core::reply& error);
/// Whether a command that has failed with `error` may have had an effect.
bool may_have_applied(const core::reply& error);

} // namespace covey::redis
