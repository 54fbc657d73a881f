// The arguments of commands that name their keys as "numkeys key...".

#pragma once

#include "covey/core/redis/linearizable/row_commands.hpp"

namespace covey::core::on_rows {

/// The keys follow their count, which is the first or the second argument.
inline constexpr key_positions counted_keys{-2, 0, 1};
inline constexpr key_positions counted_keys_after_one{-3, 0, 1};

/// The keys of "COMMAND destination numkeys key...", such as ZUNIONSTORE.
std::vector<std::string_view>
destination_and_counted_keys(const command_line& line);

/// The arguments of LMPOP and ZMPOP.
struct multi_pop {
  std::vector<std::string> keys;
  /// LEFT or MIN, as opposed to RIGHT or MAX.
  bool from_front = true;
  /// At least 1.
  uint64_t count = 1;
};

/// Reads "numkeys key... end [COUNT n]" from `line[first]` on. `ends` are the
/// lowercase names of the front and the back. Returns an error, or nil. The
/// blocking forms check their timeout afterwards.
reply parse_multi_pop(const command_line& line, size_t first,
                      std::pair<std::string_view, std::string_view> ends,
                      multi_pop& out);

} // namespace covey::core::on_rows
