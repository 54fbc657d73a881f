// Memory that is freed all at once.

#pragma once

#include <memory>
#include <memory_resource>
#include <vector>

namespace covey::storage {

/// Unlike std::pmr::monotonic_buffer_resource, it takes blocks of one size. It
/// thus holds little more than it has handed out, and the next arena can reuse
/// its blocks.
class block_arena final : public std::pmr::memory_resource {
  static constexpr size_t block_bytes = 64 << 10;

  void* do_allocate(size_t bytes, size_t alignment) override {
    if (bytes > block_bytes / 4)
      return blocks_.emplace_back(new char[bytes]).get();
    if (next_ == nullptr
        || std::align(alignment, bytes, next_, left_) == nullptr) {
      next_ = blocks_.emplace_back(new char[block_bytes]).get();
      left_ = block_bytes;
    }
    auto* result = static_cast<char*>(next_);
    next_ = result + bytes;
    left_ -= bytes;
    return result;
  }
  void do_deallocate(void*, size_t, size_t) override {}
  bool do_is_equal(const memory_resource& other) const noexcept override {
    return this == &other;
  }

  std::vector<std::unique_ptr<char[]>> blocks_;
  void* next_ = nullptr;
  size_t left_ = 0;
};

} // namespace covey::storage
