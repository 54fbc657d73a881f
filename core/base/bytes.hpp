// Reading and writing of bytes: fixed integers, varints, byte strings.

#pragma once

#include <cstdint>
#include <cstring>
#include <endian.h>
#include <string>
#include <string_view>

namespace covey::core {

/// Appends integers and byte strings to a string that it does not own.
/// Fixed integers are big endian, so that encoded keys sort as numbers do;
/// varints are LEB128 (as in Protobuf).
class byte_writer {
public:
  explicit byte_writer(std::string& out) : out_(out) {}

  void u8(uint8_t x) {
    out_.push_back(static_cast<char>(x));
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
    if (x < 0x80)
      u8(static_cast<uint8_t>(x));
    else
      long_varint(x);
  }
  /// A varint length, then the bytes.
  void bytes(std::string_view x);
  /// The bytes alone.
  void raw(std::string_view x);

private:
  template <class T>
  void fixed(T big_endian) {
    char buf[sizeof(T)];
    std::memcpy(buf, &big_endian, sizeof(T));
    out_.append(buf, sizeof(T));
  }
  void long_varint(uint64_t x);

  std::string& out_;
};

/// Reads what byte_writer wrote. Every read is bounds-checked: past the end, or
/// at a malformed varint, it returns zero or an empty view and `ok()` turns and
/// stays false. Views point into the bytes given to the constructor.
class byte_reader {
public:
  explicit byte_reader(std::string_view in) : in_(in) {}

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
  uint64_t varint() {
    // Most are short.
    if (!ok_ || in_.empty() || static_cast<uint8_t>(in_.front()) >= 0x80)
      return long_varint();
    return u8();
  }
  std::string_view bytes() {
    return raw(varint());
  }
  std::string_view raw(uint64_t n) {
    if (!ok_ || n > in_.size()) {
      ok_ = false;
      return {};
    }
    std::string_view result{in_.data(), static_cast<size_t>(n)};
    in_.remove_prefix(result.size());
    return result;
  }

  bool ok() const {
    return ok_;
  }
  /// True when everything was read and nothing failed.
  bool done() const {
    return ok_ && in_.empty();
  }
  size_t remaining() const {
    return in_.size();
  }

private:
  /// As it is stored.
  template <class T>
  T fixed() {
    T result = 0;
    if (!ok_ || in_.size() < sizeof(T)) {
      ok_ = false;
      return result;
    }
    std::memcpy(&result, in_.data(), sizeof(T));
    in_.remove_prefix(sizeof(T));
    return result;
  }
  uint64_t long_varint();

  std::string_view in_;
  bool ok_ = true;
};

} // namespace covey::core
