// The forms in which a script travels to the data.

#pragma once

#include "covey/core/redis/command_spec.hpp"

#include <string_view>

namespace covey::redis {

inline constexpr const char* no_such_script
  = "NOSCRIPT No matching script. Please use EVAL.";

struct script_form {
  enum class rights : uint8_t { reads, writes, may_flush };

  /// Of one of the commands that `procedure_name` returns.
  static script_form of(const core::command_spec& spec);
  /// Empty unless `procedure_name` can return that name.
  static std::optional<script_form> parse(std::string_view name);
  /// DO NOT CHANGE: these names travel between nodes.
  std::string_view procedure_name() const;

  rights may = rights::reads;
  /// The call has the SHA-1 of its script in place of the source.
  bool is_named = false;
};

/// The error for the number of keys in a script's command line, or null.
const char* key_count_error(const core::command_line& arguments);

/// The rights of the script's user may follow the SHA-1 in its argument.
inline std::string_view sha_in(std::string_view argument) {
  return argument.substr(0, argument.find('\n'));
}

} // namespace covey::redis
