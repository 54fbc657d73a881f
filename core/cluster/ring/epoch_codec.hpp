// Epochs as bytes: on disk and between nodes.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

/// An epoch of more bytes is refused, here and when it is decoded.
inline constexpr size_t max_epoch_bytes = 1 << 20;

/// Bytes, format 1 (docs/internals/format/epoch.md): one way to write each
/// epoch.
std::string encode(const epoch& x);

/// Nothing if the bytes are malformed, or of an epoch that `validate` refuses.
std::optional<epoch> decode_epoch(std::string_view bytes);

/// `next`, which continues `base`, without the members that are unchanged.
std::string encode_delta(const epoch& base, const epoch& next);

/// The full encoding for a delta; other bytes are returned unchanged. Nothing
/// if the delta is malformed or does not fit `base`.
std::optional<std::string> expand_delta(const epoch& base,
                                        std::string_view bytes);

} // namespace covey::core
