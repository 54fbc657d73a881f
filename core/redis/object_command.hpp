// The parts of OBJECT that are the same under every policy.

#pragma once

#include "covey/core/values/reply.hpp"

namespace covey::core {

/// The reply to OBJECT HELP or to a malformed call. Otherwise nothing, and
/// `line[2]` is the key.
std::optional<reply> object_reply_without_key(const command_line& line);

/// The reply to REFCOUNT, IDLETIME or FREQ, in lowercase, for an existing key.
/// covey tracks none of them.
reply object_usage(std::string_view subcommand);

} // namespace covey::core
