// Conversions between Lua's numbers and their binary forms.

#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace covey::redis {

/// Drops the fraction. INT64_MIN if `x` is out of range, as in Redis on x86-64.
inline int64_t truncate_number(double x) {
  return x >= -0x1p63 && x < 0x1p63 ? static_cast<int64_t>(x) : INT64_MIN;
}

/// Interprets the lowest `size` bytes, at least one, as two's complement.
inline int64_t extend_sign(uint64_t bits, size_t size) {
  auto unused = size < 8 ? 64 - 8 * size : 0;
  return static_cast<int64_t>(bits << unused) >> unused;
}

/// The IEEE 754 form of `x` in `size` bytes, which is 4 or 8.
inline uint64_t bits_of_float(double x, size_t size) {
  auto narrow = static_cast<float>(x);
  uint32_t narrow_bits = 0;
  uint64_t bits = 0;
  std::memcpy(&narrow_bits, &narrow, sizeof narrow);
  std::memcpy(&bits, &x, sizeof x);
  return size == 4 ? narrow_bits : bits;
}

inline double float_of_bits(uint64_t bits, size_t size) {
  auto narrow_bits = static_cast<uint32_t>(bits);
  float narrow = 0;
  double x = 0;
  std::memcpy(&narrow, &narrow_bits, sizeof narrow);
  std::memcpy(&x, &bits, sizeof x);
  return size == 4 ? narrow : x;
}

/// Fills `size` bytes at `out`, with zeros beyond 64 bits.
inline void store_bits(uint64_t bits, char* out, size_t size, bool big_endian) {
  for (size_t i = 0; i < size; ++i, bits >>= 8)
    out[big_endian ? size - 1 - i : i] = static_cast<char>(bits & 0xff);
}

/// The lowest 64 bits.
inline uint64_t load_bits(std::string_view bytes, bool big_endian) {
  uint64_t bits = 0;
  for (size_t i = 0; i < bytes.size(); ++i)
    bits = bits << 8
           | static_cast<uint8_t>(bytes[big_endian ? i : bytes.size() - 1 - i]);
  return bits;
}

} // namespace covey::redis
