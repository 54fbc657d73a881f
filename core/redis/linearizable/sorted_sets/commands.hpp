// The commands on sorted sets, by source file.

#pragma once

#include "covey/core/redis/linearizable/row_commands.hpp"

namespace covey::core::sorted_sets {

inline constexpr const char* not_a_float = "ERR value is not a valid float";

/// GEOADD uses it too.
reply zadd(database& db, const command_line& line);

void add_member_commands(std::vector<command_spec>& out);
void add_range_commands(std::vector<command_spec>& out);
void add_pop_commands(std::vector<command_spec>& out);
void add_combining_commands(std::vector<command_spec>& out);

} // namespace covey::core::sorted_sets
