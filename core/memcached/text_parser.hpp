// The lines and data blocks of the text and meta protocols.

#pragma once

#include "covey/core/memcached/command.hpp"

#include <vector>

namespace covey::core::memcached {

/// Without the meta commands.
std::vector<std::string_view> text_command_names();

/// As `parse`, for input that is not empty and an `out` that is.
bool parse_text(std::string_view& input, parser_state& state,
                const parser_limits& limits, command& out);

} // namespace covey::core::memcached
