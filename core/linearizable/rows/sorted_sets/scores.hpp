// The scores of sorted sets, as text and as bytes.

#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace covey::core::sorted_sets {

inline constexpr size_t score_bytes = 8;

/// The whole text as a double. Accepts infinities, but not NaN or overflow.
std::optional<double> to_score(const std::string& text);

/// The IEEE 754 bits, big-endian.
std::string encode_score(double score);
/// Nothing if the size is wrong or the bits are a NaN.
std::optional<double> decode_score(std::string_view bytes);

/// Bytes that sort as the scores do. Both zeros have the same key.
std::string score_key(double score);
/// The least key that follows all that begin with `score_key(score)`.
std::string key_after_score(double score);
/// The score with which `key` begins.
double score_in_key(std::string_view key);

} // namespace covey::core::sorted_sets
