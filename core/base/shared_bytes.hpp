// Immutable bytes that can be passed on without copying.

#pragma once

#include "covey/core/base/check.hpp"

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace covey::core {

/// A range of a reference-counted buffer. Copies and slices share the buffer,
/// so the operations of a batch need only one. The buffer is freed with the
/// last range: use `str` to keep a small part for a long time.
class shared_bytes {
public:
  /// `take` copies a string that has no more capacity than this.
  static constexpr size_t max_copied_bytes = 2 << 10;

  shared_bytes() = default;
  shared_bytes(std::string bytes);
  shared_bytes(const char* text) : shared_bytes(copy_of(text)) {}
  shared_bytes(const shared_bytes& other) noexcept
    : buffer_(other.buffer_), range_(other.range_) {
    if (buffer_ != nullptr)
      buffer_->references.fetch_add(1, std::memory_order_relaxed);
  }
  shared_bytes(shared_bytes&& other) noexcept
    : buffer_(std::exchange(other.buffer_, nullptr)),
      range_(std::exchange(other.range_, "")) {}
  shared_bytes& operator=(const shared_bytes& other) noexcept {
    if (this != &other)
      *this = shared_bytes{other};
    return *this;
  }
  /// Releases the old buffer itself instead of leaving it in `other`: Clang 14
  /// does not destroy the temporary of `x = {}` inside a template.
  [[gnu::always_inline]] shared_bytes&
  operator=(shared_bytes&& other) noexcept {
    auto* old = std::exchange(buffer_, std::exchange(other.buffer_, nullptr));
    range_ = std::exchange(other.range_, "");
    if (old != nullptr)
      release(old);
    return *this;
  }
  ~shared_bytes() {
    if (buffer_ != nullptr)
      release(buffer_);
  }

  /// Makes one allocation.
  static shared_bytes copy_of(std::string_view bytes);
  /// Leaves `bytes` empty. A small string keeps its memory for the next use,
  /// and a large one is not copied.
  static shared_bytes take(std::string& bytes);

  /// Empty after a move.
  std::string_view view() const {
    return range_;
  }
  operator std::string_view() const {
    return range_;
  }
  std::string str() const {
    return std::string{range_};
  }
  size_t size() const {
    return range_.size();
  }
  bool empty() const {
    return range_.empty();
  }
  /// The size of the whole buffer, which this range keeps in memory.
  size_t buffer_size() const {
    return buffer_ != nullptr ? buffer_->size : 0;
  }
  /// A range that shares this buffer. `part` must point into `view()`.
  shared_bytes slice(std::string_view part) const {
    if (part.empty())
      return {};
    COVEY_CHECK(part.data() >= view().data()
                && part.data() + part.size() <= view().data() + size());
    auto result = *this;
    result.range_ = part;
    return result;
  }

  friend bool operator==(const shared_bytes& x, const shared_bytes& y) {
    return x.range_ == y.range_;
  }

private:
  /// The bytes are in `adopted`, or follow this header in its allocation.
  struct buffer {
    std::atomic<size_t> references{1};
    size_t size = 0;
    std::string adopted;
  };

  /// Static, so that a temporary needs no place in memory.
  static void release(buffer* x) noexcept;

  buffer* buffer_ = nullptr;
  std::string_view range_{""}; // NOLINT(readability-redundant-string-init)
};

} // namespace covey::core
