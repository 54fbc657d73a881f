// A connection buffer that releases memory as it drains.

#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace covey::core {

class byte_queue {
public:
  /// A buffer up to this size is kept for reuse.
  static constexpr size_t kept_bytes = 4 << 10;

  void append(std::string_view bytes) {
    bytes_ += bytes;
  }
  /// Appends what `write(std::string&)` appends to its argument.
  template <class Write>
  void append_with(Write write) {
    write(bytes_);
  }
  /// As `append`, but an empty queue only refers to `bytes`. The caller must
  /// call `keep_borrowed` before they expire or anything else is appended.
  void borrow(std::string_view bytes) {
    if (size() == 0)
      borrowed_ = bytes;
    else
      append(bytes);
  }
  /// Copies the borrowed bytes that have not been consumed.
  void keep_borrowed() {
    if (!borrowed_.empty())
      append(std::exchange(borrowed_, {}));
  }
  /// Valid until the next change.
  std::string_view view() const {
    return borrowed_.empty() ? std::string_view{bytes_}.substr(head_)
                             : borrowed_;
  }
  size_t size() const {
    return bytes_.size() - head_ + borrowed_.size();
  }
  /// Drops the first `n` bytes, in amortized constant time per byte.
  void consume(size_t n) {
    if (!borrowed_.empty())
      return borrowed_.remove_prefix(n);
    head_ += n;
    if (head_ <= bytes_.size() / 2)
      return;
    if (bytes_.capacity() > kept_bytes)
      bytes_.substr(head_).swap(bytes_);
    else if (head_ == bytes_.size())
      bytes_.clear();
    else
      bytes_.erase(0, head_);
    head_ = 0;
  }

private:
  std::string bytes_;
  size_t head_ = 0;
  std::string_view borrowed_;
};

} // namespace covey::core
