// A connection buffer that releases memory as it drains.

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace covey::core {

class byte_queue {
public:
  /// A buffer up to this size is kept for reuse.
  static constexpr size_t kept_bytes = 4 << 10;

  void append(std::string_view bytes) {
    bytes_ += bytes;
  }
  /// Valid until the next change.
  std::string_view view() const {
    return std::string_view{bytes_}.substr(head_);
  }
  size_t size() const {
    return bytes_.size() - head_;
  }
  /// Drops the first `n` bytes, in amortized constant time per byte.
  void consume(size_t n) {
    head_ += n;
    if (head_ <= bytes_.size() / 2)
      return;
    if (bytes_.capacity() > kept_bytes)
      bytes_.substr(head_).swap(bytes_);
    else
      bytes_.erase(0, head_);
    head_ = 0;
  }

private:
  std::string bytes_;
  size_t head_ = 0;
};

} // namespace covey::core
