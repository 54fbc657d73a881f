#include "covey/runtime/heap_offsets.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mimalloc.h>

// Tests and sanitizer builds are linked without mimalloc.
#pragma weak mi_good_size
#pragma weak mi_malloc

namespace covey::runtime {

void offset_thread_heap() {
  constexpr size_t largest_block = 8 << 10;
  // 64 KB divided by the golden ratio, so successive offsets are far apart.
  constexpr uint16_t step = 40'503;
  static std::atomic<uint16_t> next_offset{step};
  if (&mi_malloc == nullptr)
    return;
  for (size_t size = 16; size <= largest_block; size = mi_good_size(size + 1)) {
    // Leaves room in the page for the blocks that are used.
    auto offset = size_t{next_offset.fetch_add(step)} * 7 / 8;
    for (auto n = offset / size; n > 0; --n)
      if (mi_malloc(size) == nullptr)
        return;
  }
}

} // namespace covey::runtime
