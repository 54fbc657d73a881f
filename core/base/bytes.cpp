#include "covey/core/base/bytes.hpp"

namespace covey::core {

void byte_writer::long_varint(uint64_t x) {
  char buf[10];
  size_t n = 0;
  for (; x >= 0x80; x >>= 7)
    buf[n++] = static_cast<char>(x | 0x80);
  buf[n++] = static_cast<char>(x);
  out_.append(buf, n);
}

void byte_writer::bytes(std::string_view x) {
  varint(x.size());
  out_.append(x);
}

void byte_writer::raw(std::string_view x) {
  out_.append(x);
}

uint64_t byte_reader::long_varint() {
  // Timestamps take eight bytes, which one load decodes.
  if (ok_ && in_.size() >= sizeof(uint64_t)) {
    uint64_t x = 0;
    std::memcpy(&x, in_.data(), sizeof(x));
    x = le64toh(x);
    if (auto ends = ~x & 0x8080808080808080; ends != 0) {
      in_.remove_prefix(static_cast<size_t>(__builtin_ctzll(ends)) / 8 + 1);
      x &= ends ^ (ends - 1);
      x = (x & 0x7f007f007f007f00) >> 1 | (x & 0x007f007f007f007f);
      x = (x & 0x3fff00003fff0000) >> 2 | (x & 0x00003fff00003fff);
      return (x & 0x0fffffff00000000) >> 4 | (x & 0x000000000fffffff);
    }
  }
  uint64_t result = 0;
  size_t n = 0;
  for (int shift = 0; ok_ && shift < 64 && n < in_.size(); shift += 7) {
    auto b = static_cast<uint8_t>(in_[n++]);
    // The tenth byte holds one bit only.
    if (shift == 63 && b > 1)
      break;
    result |= static_cast<uint64_t>(b & 0x7f) << shift;
    if ((b & 0x80) == 0) {
      in_.remove_prefix(n);
      return result;
    }
  }
  ok_ = false;
  return 0;
}

} // namespace covey::core
