// The options NX, XX, GT and LT of EXPIRE, HEXPIRE and similar commands.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace covey::core {

struct expiry_conditions {
  bool never = false;
  bool expires = false;
  bool later = false;
  bool sooner = false;

  /// Reads the arguments from the one after the time up to `end`. Returns an
  /// error text, or an empty string.
  std::string read(const command_line& xs, size_t end);
  /// A `current_ms` of 0 means never.
  bool hold(uint64_t current_ms, int64_t next_ms) const {
    auto current = static_cast<int64_t>(current_ms);
    return (!never || current == 0) && (!expires || current != 0)
           && (!later || (current != 0 && next_ms > current))
           && (!sooner || current == 0 || next_ms < current);
  }
};

} // namespace covey::core
