// Commands on the value of one key, with the semantics of Redis: pure functions
// of their arguments and the value.

#pragma once

#include "covey/core/redis/command_table.hpp"
#include "covey/core/values/reply.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

using value_command = command_spec;

/// By its name in any letters; null: there is no such command of one key.
const value_command* find_value_command(std::string_view name);
const std::vector<value_command>& value_commands();

/// Checks the arity and the value's type, then calls `command.run`.
reply execute_command(const command_spec& command, const command_call& call);

/// "ERR wrong number of arguments for 'get' command".
reply wrong_arity(std::string_view name);

} // namespace covey::core
