// The scores of sorted sets, as text and as bytes.

#pragma once

#include "covey/core/values/reply.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey::core::sorted_sets {

inline constexpr size_t score_bytes = 8;

/// The whole text as a double. Accepts infinities, but not NaN or overflow.
std::optional<double> to_score(std::string_view argument);

/// A double as Redis 7.2 writes it: with the fewest digits that parse to the
/// same number, and without an exponent if it is a whole number up to 2^62.
std::string double_text(double x);
/// A reply of the kind `real` with that text.
reply double_reply(double x);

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
