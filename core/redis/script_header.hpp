// The optional first line of a script: "#!lua flags=no-writes".

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace covey::core {

struct script_header {
  /// Without the line break, so that lines keep their numbers. 0: no header.
  size_t size = 0;
  bool no_writes = false;
  /// Redis 7.0's error reply if the header is invalid.
  std::string error;
  bool allows_oom = false;
  /// The script registers functions. The last argument of a call is the flags
  /// of a function (one byte) and its name.
  bool is_library = false;
};

script_header read_script_header(std::string_view source);

} // namespace covey::core
