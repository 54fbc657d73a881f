// The geo commands, and the arguments and replies that they share.

#pragma once

#include "covey/core/redis/linearizable/geo/geohash.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"

namespace covey::core::geo {

inline constexpr const char* unknown_unit
  = "ERR unsupported unit provided. please use M, KM, FT, MI";

/// Reads a longitude and a latitude from `line[first]` on. Returns an error, or
/// nil.
reply parse_position(const command_line& line, size_t first, position& out);
std::optional<double> metres_per_unit(std::string_view name);

reply position_reply(position x);
/// With four decimals.
reply distance_reply(double x);

void add_position_commands(std::vector<command_spec>& out);
void add_search_commands(std::vector<command_spec>& out);

} // namespace covey::core::geo
