// Reading and writing of bytes: fixed integers, varints, byte strings.

#pragma once

#include "covey/core/base/string_room.hpp"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <endian.h>
#include <string>
#include <string_view>

namespace covey::core {

/// Appends integers and byte strings to a string that it does not own.
/// Fixed integers are big endian, so that encoded keys sort as numbers do;
/// varints are LEB128 (as in Protobuf). It is fastest if the string has room.
class byte_writer {
public:
  explicit byte_writer(std::string& out) : out_(out) {}

  void u8(uint8_t x) {
    fixed(x);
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
    if (auto* to = x < 0x80 ? extend_in_place(out_, 1) : nullptr)
      *to = static_cast<char>(x);
    else
      append_varint(out_, x);
  }
  /// A varint length, then the bytes.
  void bytes(std::string_view x) {
    append_bytes(out_, x);
  }
  /// The bytes alone.
  void raw(std::string_view x) {
    append_raw(out_, x);
  }

private:
  template <class T>
  void fixed(T big_endian) {
    if (auto* to = extend_in_place(out_, sizeof(T)))
      std::memcpy(to, &big_endian, sizeof(T));
    else
      out_.append(reinterpret_cast<const char*>(&big_endian), sizeof(T));
  }
  // Static, so that a writer needs no place in memory.
  static void append_varint(std::string& out, uint64_t x);
  static void append_bytes(std::string& out, std::string_view x);
  static void append_raw(std::string& out, std::string_view x);

  std::string& out_;
};

/// Reads what byte_writer wrote. Every read is bounds-checked: past the end, or
/// at a malformed varint, it returns zero or an empty view and `ok()` turns and
/// stays false. Views point into the bytes given to the constructor.
class byte_reader {
public:
  explicit byte_reader(std::string_view in)
    : at_(in.data()), left_(static_cast<ptrdiff_t>(in.size())) {}

  uint8_t u8() {
    return fixed<uint8_t>();
  }
  uint16_t u16() {
    return be16toh(fixed<uint16_t>());
  }
  uint32_t u32() {
    return be32toh(fixed<uint32_t>());
  }
  uint64_t u64() {
    return be64toh(fixed<uint64_t>());
  }
  // Always inline, so that a local reader can stay in registers.
  [[gnu::always_inline]] uint64_t varint() {
    if (left_ > 0 && static_cast<uint8_t>(*at_) < 0x80)
      return static_cast<uint8_t>(*skip(1));
    auto found = long_varint(at_, left_);
    if (found.size == 0)
      fail();
    skip(found.size);
    return found.value;
  }
  [[gnu::always_inline]] std::string_view bytes() {
    return raw(varint());
  }
  [[gnu::always_inline]] std::string_view raw(uint64_t n) {
    if (ok() && n <= static_cast<uint64_t>(left_))
      return {skip(static_cast<ptrdiff_t>(n)), static_cast<size_t>(n)};
    fail();
    return {};
  }

  bool ok() const {
    return left_ >= 0;
  }
  /// True when everything was read and nothing failed.
  bool done() const {
    return left_ == 0;
  }
  size_t remaining() const {
    return static_cast<size_t>(ok() ? left_ : ~left_);
  }

private:
  /// Both are zero if the varint is malformed.
  struct decoded_varint {
    uint64_t value;
    ptrdiff_t size;
  };

  /// The first byte, if there is one, is not the varint's last.
  static decoded_varint long_varint(const char* at, ptrdiff_t left) noexcept;

  /// As it is stored.
  template <class T>
  T fixed() {
    constexpr ptrdiff_t size = sizeof(T);
    T result = 0;
    if (left_ >= size)
      std::memcpy(&result, skip(size), sizeof(T));
    else
      fail();
    return result;
  }
  /// Returns the first skipped byte.
  const char* skip(ptrdiff_t n) {
    const auto* first = at_;
    at_ += n;
    left_ -= n;
    return first;
  }
  void fail() {
    left_ = ~static_cast<ptrdiff_t>(remaining());
  }

  const char* at_;
  /// The number of unread bytes. After a failure its complement, which is
  /// negative, so that one comparison tests both.
  ptrdiff_t left_;
};

} // namespace covey::core
