// Serializes replies in the Redis protocol.

#pragma once

#include "covey/core/values/reply.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace covey::core {

/// Appends `x` to `out`. `protocol` is the RESP version, 2 or 3.
void write_reply(const reply& x, int protocol, std::string& out);

/// The same for a bulk string or a status, without a `reply`.
void write_text(reply::kind what, std::string_view text, std::string& out);

/// A lower bound on the number of bytes that `write_reply` appends.
size_t min_reply_bytes(const reply& x);

/// The same for an encoded reply that `skip_reply` has accepted.
void write_encoded(std::string_view bytes, int protocol, std::string& out);

} // namespace covey::core
