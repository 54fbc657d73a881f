// The packets of the binary protocol.

#pragma once

#include "covey/core/memcached/command.hpp"

#include <vector>

namespace covey::core::memcached {

/// A name ends with "(Q)" if the command also has a quiet form.
std::vector<std::string> binary_command_names();

inline constexpr uint8_t request_magic = 0x80;

/// As `parse`, for input that is not empty and an `out` that is.
bool parse_binary(std::string_view& input, parser_state& state,
                  const parser_limits& limits, command& out);

/// As `write_reply`.
void write_binary_reply(const reply_form& form, const outcome& x,
                        std::string& out);

/// Appends one line of the statistics. Empty names end them.
void write_binary_statistic(const reply_form& form, std::string_view name,
                            std::string_view value, std::string& out);

} // namespace covey::core::memcached
