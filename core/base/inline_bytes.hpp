// A byte string that keeps short contents inside the object.

#pragma once

#include "covey/core/base/shared_bytes.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace covey::core {

/// Up to `Capacity` bytes need no allocation. std::string has room for 15,
/// which is less than most keys.
template <size_t Capacity>
class inline_bytes {
public:
  static_assert(Capacity <= UINT8_MAX);

  inline_bytes() = default;
  inline_bytes(std::string_view bytes) {
    assign(bytes);
  }
  inline_bytes(const std::string& bytes) {
    assign(bytes);
  }
  inline_bytes(const char* text) {
    assign(text);
  }

  /// `bytes` must not point into this object.
  void assign(std::string_view bytes) {
    if (bytes.size() > Capacity) {
      long_ = shared_bytes::copy_of(bytes);
      size_ = 0;
      return;
    }
    if (!long_.empty())
      long_ = {};
    size_ = static_cast<uint8_t>(bytes.size());
    // GCC would replace a memcpy of bounded size with a slower loop.
    std::char_traits<char>::move(short_.data(), bytes.data(), bytes.size());
  }

  std::string_view view() const {
    return long_.empty() ? std::string_view{short_.data(), size_}
                         : long_.view();
  }
  operator std::string_view() const {
    return view();
  }
  std::string str() const {
    return std::string{view()};
  }
  size_t size() const {
    return view().size();
  }
  bool empty() const {
    return view().empty();
  }

  friend bool operator==(const inline_bytes& x, const inline_bytes& y) {
    return x.view() == y.view();
  }
  friend bool operator!=(const inline_bytes& x, const inline_bytes& y) {
    return !(x == y);
  }

private:
  /// Unlike a std::string, it moves without a function call.
  shared_bytes long_;
  std::array<char, Capacity> short_{};
  uint8_t size_ = 0;
};

/// The key of a request.
using key_bytes = inline_bytes<47>;

} // namespace covey::core
