// The longest common subsequence of two strings, for LCS.

#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace covey::core {

/// Bytes that are consecutive in both strings.
struct common_run {
  size_t in_first = 0;
  size_t in_second = 0;
  size_t length = 0;
};

/// Returns the runs from last to first, and breaks ties as Redis does. Returns
/// nothing if the product of the lengths, each plus 1, exceeds 2^27, which is
/// also the default limit of Redis. Time and memory are one bit per pair of
/// bytes (Hyyrö, "Bit-parallel LCS-length computation revisited", 2004).
std::optional<std::vector<common_run>>
longest_common_subsequence(std::string_view first, std::string_view second);

} // namespace covey::core
