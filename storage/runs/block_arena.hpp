// Memory that is freed all at once.

#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace covey::storage {

/// Unlike std::pmr::monotonic_buffer_resource, it takes blocks of one size. It
/// thus holds little more than it has handed out, and the next arena can reuse
/// its blocks.
class block_arena {
public:
  /// Aligned for pointers.
  char* allocate(size_t bytes) {
    bytes = (bytes + alignof(void*) - 1) & ~(alignof(void*) - 1);
    if (bytes > left_) {
      if (bytes > block_bytes / 4)
        return blocks_.emplace_back(new char[bytes]).get();
      next_ = blocks_.emplace_back(new char[block_bytes]).get();
      left_ = block_bytes;
    }
    left_ -= bytes;
    return std::exchange(next_, next_ + bytes);
  }

private:
  static constexpr size_t block_bytes = 64 << 10;

  std::vector<std::unique_ptr<char[]>> blocks_;
  char* next_ = nullptr;
  size_t left_ = 0;
};

} // namespace covey::storage
