// A linearizability check for the commands on one key.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace covey::simulation {

struct key_event {
  /// A value command. Empty: the expiry at `expires_at_ms`.
  std::vector<std::string> command;
  uint64_t expires_at_ms = 0;
  uint64_t start_us = 0;
  uint64_t end_us = 0;
  /// The encoded reply. Without one the event may take effect once, at any time
  /// after its start.
  std::optional<std::string> reply;
};

/// True if a single server could have given these replies. Leave out commands
/// that were refused. At most 64 events.
/// Source: Wing and Gong, "Testing and Verifying Concurrent Objects", 1993.
bool is_linearizable(const std::vector<key_event>& events);

std::string to_string(const std::vector<key_event>& events);

} // namespace covey::simulation
