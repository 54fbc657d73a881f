// Compressed request bodies.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace covey::dynamodb {

/// Whether that value of the header Content-Encoding names gzip or deflate.
bool is_compressed(std::string_view encoding);

enum class inflate_status : uint8_t { complete, damaged, too_large };

/// Decompresses `body`, which is shorter than 4 GB, into the empty `out`. Stops
/// as soon as `out` exceeds `max_bytes`.
inflate_status inflate_body(std::string_view body, size_t max_bytes,
                            std::string& out);

} // namespace covey::dynamodb
