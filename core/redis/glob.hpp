// Patterns of keys, as KEYS and SCAN take them.

#pragma once

#include <cstdint>
#include <string_view>

namespace covey::core {

/// "*", "?", "[a-c]", "[^a]", and a backslash before what stands for itself.
///
/// Matches a client's pattern against many texts, in time proportional to their
/// total length. Only patterns that backtrack heavily exceed that.
class bounded_glob {
public:
  static constexpr const char* too_complex
    = "ERR matching the pattern takes too long: use a simpler pattern";

  /// Meaningless once `exhausted()`.
  bool matches(std::string_view pattern, std::string_view text);
  bool exhausted() const {
    return steps_ < 0;
  }

private:
  int64_t steps_ = 8 << 20;
};

/// What every text that matches begins with.
std::string_view fixed_prefix(std::string_view pattern);

} // namespace covey::core
