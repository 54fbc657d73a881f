// How many ranges of the ring a scan reads at once.

#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace covey::core {

/// A page has the whole of `ranges` ranges in `bytes`. Returns how many of the
/// next ones will probably fit too, or 0 if the page should end. The number
/// grows in steps, because a few empty ranges say little about the others.
inline size_t ranges_to_scan_ahead(size_t ranges, uint64_t bytes,
                                   uint64_t max_bytes) {
  constexpr size_t max_growth = 16;
  constexpr size_t max_at_once = 320;
  if (2 * bytes >= max_bytes)
    return 0;
  auto fitting = ranges * (max_bytes - bytes) / std::max<uint64_t>(bytes, 1);
  return std::min<uint64_t>({fitting, max_growth * ranges, max_at_once});
}

} // namespace covey::core
