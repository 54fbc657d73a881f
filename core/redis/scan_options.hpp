// The arguments of SCAN.

#pragma once

#include "covey/core/values/reply.hpp"

namespace covey::core {

struct key_scan_options {
  /// The first slot. It may be out of range.
  int64_t cursor = 0;
  std::string pattern = "*";
  size_t count = 10;
  /// The name of a type; empty: all types.
  std::string type;

  /// Returns an error, or nil.
  reply parse(const command_line& line);
};

} // namespace covey::core
