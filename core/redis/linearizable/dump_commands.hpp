// DUMP, RESTORE and MEMORY USAGE: what all policies share, and the commands on
// the rows of a partition.

#pragma once

#include "covey/core/redis/linearizable/row_commands.hpp"

namespace covey::core {

inline constexpr const char* key_is_busy
  = "BUSYKEY Target key name already exists.";

struct restore_options {
  bool replaces = false;
  bool has_absolute_ttl = false;
};

struct restored_value {
  std::string packed;
  /// Milliseconds since 1970; 0: the client has set no expiry.
  uint64_t expires_at_ms = 0;
};

// These return an error, or nil.
reply parse_restore_options(const command_line& line, restore_options& out);
/// Reads the TTL and the payload.
reply parse_restored_value(const command_line& line,
                           const restore_options& options, uint64_t now_ms,
                           restored_value& out);
/// Sets `samples` if the line has that option.
reply parse_memory_usage(const command_line& line, size_t& samples);

namespace on_rows {

reply dump(database& db, const command_line& line);
reply restore(database& db, const command_line& line);
reply memory(database& db, const command_line& line);

} // namespace on_rows

} // namespace covey::core
