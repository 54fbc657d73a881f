#include "covey/core/base/bytes.hpp"

namespace covey::core {

namespace {

constexpr ptrdiff_t max_varint_bytes = 10;
constexpr uint64_t continuation_bits = 0x8080808080808080;

/// Puts seven of the low 56 bits into each byte.
uint64_t spread_septets(uint64_t x) {
  x = (x & 0x00fffffff0000000) << 4 | (x & 0x000000000fffffff);
  x = (x & 0x0fffc0000fffc000) << 2 | (x & 0x00003fff00003fff);
  return (x & 0x3f803f803f803f80) << 1 | (x & 0x007f007f007f007f);
}

/// The inverse of `spread_septets`.
uint64_t join_septets(uint64_t x) {
  x = (x & 0x7f007f007f007f00) >> 1 | (x & 0x007f007f007f007f);
  x = (x & 0x3fff00003fff0000) >> 2 | (x & 0x00003fff00003fff);
  return (x & 0x0fffffff00000000) >> 4 | (x & 0x000000000fffffff);
}

/// Writes `x` to the `size` bytes at `to`.
[[gnu::always_inline]] inline void write_varint(char* to, size_t size,
                                                uint64_t x) {
  auto* last = to + size - 1;
  // Timestamps and IDs take eight bytes or more, which one store writes.
  if (size >= sizeof(uint64_t)) {
    auto word = htole64(spread_septets(x) | continuation_bits);
    std::memcpy(to, &word, sizeof(word));
    to += 7;
    x >>= 49;
  }
  for (; to != last; x >>= 7)
    *to++ = static_cast<char>(x | 0x80);
  *last = static_cast<char>(x);
}

size_t varint_bytes(uint64_t x) {
  // Equals the index of the highest bit, divided by seven, plus one.
  return static_cast<size_t>((63 ^ __builtin_clzll(x | 1)) * 9 + 73) / 64;
}

/// Not inline, so that the usual paths need no stack frame.
[[gnu::noinline]] void append_growing(std::string& out, uint64_t number,
                                      std::string_view rest) {
  char buffer[max_varint_bytes];
  auto size = varint_bytes(number);
  write_varint(buffer, size, number);
  out.append(buffer, size).append(rest);
}

} // namespace

void byte_writer::append_varint(std::string& out, uint64_t x) {
  auto size = varint_bytes(x);
  if (auto* to = extend_in_place(out, size))
    write_varint(to, size, x);
  else
    append_growing(out, x, "");
}

void byte_writer::append_bytes(std::string& out, std::string_view x) {
  auto prefix = x.size() < 0x80 ? 1 : varint_bytes(x.size());
  auto* to = extend_in_place(out, prefix + x.size());
  if (to == nullptr)
    return append_growing(out, x.size(), x);
  write_varint(to, prefix, x.size());
  std::char_traits<char>::copy(to + prefix, x.data(), x.size());
}

void byte_writer::append_raw(std::string& out, std::string_view x) {
  if (auto* to = extend_in_place(out, x.size()))
    std::char_traits<char>::copy(to, x.data(), x.size());
  else
    out.append(x);
}

byte_reader::decoded_varint byte_reader::long_varint(const char* at,
                                                     ptrdiff_t left) noexcept {
  auto byte = [at](ptrdiff_t i) -> uint64_t {
    return static_cast<uint8_t>(at[i]);
  };
  if (left >= 2 && byte(1) < 0x80)
    return {byte(1) << 7 | (byte(0) & 0x7f), 2};
  uint64_t value = 0;
  if (left < 8) {
    for (ptrdiff_t i = 0; i < left; ++i) {
      value |= (byte(i) & 0x7f) << 7 * i;
      if (byte(i) < 0x80)
        return {value, i + 1};
    }
    return {};
  }
  std::memcpy(&value, at, sizeof(value));
  value = le64toh(value);
  if (auto ends = ~value & continuation_bits; ends != 0)
    return {join_septets(value & (ends ^ (ends - 1))),
            static_cast<unsigned>(__builtin_ctzll(ends)) / 8 + 1};
  value = join_septets(value);
  if (left >= 9 && byte(8) < 0x80)
    return {value | byte(8) << 56, 9};
  // The tenth byte holds one bit only.
  if (left >= max_varint_bytes && byte(9) <= 1)
    return {value | (byte(8) & 0x7f) << 56 | byte(9) << 63, max_varint_bytes};
  return {};
}

} // namespace covey::core
