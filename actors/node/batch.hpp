// Batches that are filled and sent again and again.

#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

namespace covey {

/// Returns the contents of a vector or string, and leaves it empty with room
/// for a batch of about the same size. Growing from nothing would move every
/// element several times.
template <class Batch>
Batch take_batch(Batch& batch) {
  constexpr size_t max_reserved_bytes = 16 << 10;
  auto result = std::exchange(batch, {});
  batch.reserve(std::min(result.size() + result.size() / 2,
                         max_reserved_bytes / sizeof(*batch.data())));
  return result;
}

} // namespace covey
