// Times of the week that more or fewer nodes are wanted at, or no changes.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Of a time: 0 where the calendar says nothing.
struct scaling_hours {
  uint32_t least_nodes = 0;
  uint32_t most_nodes = 0;
  /// What can wait is to wait.
  bool quiet = false;
};

struct calendar_entry {
  /// Bit 0 is Monday.
  uint8_t days = 0;
  /// Minutes of the day, UTC. Up to the next day's if `until` is not later.
  uint16_t from = 0;
  uint16_t until = 0;
  scaling_hours says;
};

/// "mon-fri 07:30-19:00 least 5", "sat,sun 00:00-24:00 most 4", "daily
/// 22:00-06:00 quiet"; nothing for any other text.
std::optional<calendar_entry> parse_calendar_entry(std::string_view text);

/// Of several entries that hold, the largest number of nodes counts.
scaling_hours hours_at(const std::vector<calendar_entry>& calendar,
                       uint64_t date_s);

/// What is wrong with a calendar beside the numbers of nodes that hold always:
/// at some time there would have to be more than there may be. Empty: nothing.
std::string calendar_problem(const std::vector<calendar_entry>& calendar,
                             uint32_t least_nodes, uint32_t most_nodes);

} // namespace covey::core
