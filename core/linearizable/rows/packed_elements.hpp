// The elements of a small hash or set, as they are stored in the row of its key
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/values/collection.hpp"

namespace covey::core::packed_elements {

/// Every write logs the whole row, so these are low.
inline constexpr size_t max_bytes = 1024;
inline constexpr size_t max_count = 128;

/// Where a field is, or would be inserted.
struct position {
  size_t offset = 0;
  /// 0 if the field is absent.
  size_t size = 0;
  std::string_view value{};
};

/// Exact for an element that can be packed.
size_t size_of(std::string_view field, std::string_view value);
void append(std::string_view field, std::string_view value, std::string& out);
/// Nothing if `bytes` are malformed.
std::optional<position> find(std::string_view bytes, std::string_view field);
/// Appends views of `bytes`, sorted by field. False if they are malformed.
bool decode(std::string_view bytes, collection_items& out);

} // namespace covey::core::packed_elements
