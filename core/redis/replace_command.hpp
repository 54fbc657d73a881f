// A value that replaces one that was seen, if that is still there.

#pragma once

#include "covey/core/redis/value_command.hpp"

#include <string>
#include <vector>

namespace covey::core {

/// What tells whether a key still has the same.
std::string fingerprint(const value_state& x);
/// The command that has a key change from `before` to `after` if it still has
/// that. It answers 1 then, else 0.
std::vector<std::string> replace_same(std::string_view key,
                                      const value_state& before,
                                      const value_state& after);

} // namespace covey::core
