// Encodes a header on the stack, so that it reaches a string in one append.

#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <endian.h>
#include <string_view>

namespace covey {

inline constexpr size_t max_varint_bytes = 10;

/// Writes the encodings of core::byte_writer into an array that it does not
/// own. The caller must make the array large enough.
class array_writer {
public:
  explicit array_writer(char* array) : begin_(array), end_(array) {}

  void u8(uint8_t x) {
    *end_++ = static_cast<char>(x);
  }
  void u16(uint16_t x) {
    fixed(htobe16(x));
  }
  void u32(uint32_t x) {
    fixed(htobe32(x));
  }
  void u64(uint64_t x) {
    fixed(htobe64(x));
  }
  void varint(uint64_t x) {
    for (; x >= 0x80; x >>= 7)
      u8(static_cast<uint8_t>(x | 0x80));
    u8(static_cast<uint8_t>(x));
  }
  void raw(std::string_view x) {
    end_ += x.copy(end_, x.size());
  }

  std::string_view written() const {
    return {begin_, static_cast<size_t>(end_ - begin_)};
  }

private:
  template <class T>
  void fixed(T big_endian) {
    std::memcpy(end_, &big_endian, sizeof(T));
    end_ += sizeof(T);
  }

  char* begin_;
  char* end_;
};

} // namespace covey
