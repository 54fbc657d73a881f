// Where the commands of one key come from.

#pragma once

#include "covey/core/redis/value_command.hpp"

#include <vector>

namespace covey::core {

void add_string_commands(std::vector<value_command>& out);
void add_number_commands(std::vector<value_command>& out);
void add_bit_commands(std::vector<value_command>& out);
void add_expiry_commands(std::vector<value_command>& out);
void add_hash_commands(std::vector<value_command>& out);
void add_set_commands(std::vector<value_command>& out);
void add_replace_command(std::vector<value_command>& out);

} // namespace covey::core
