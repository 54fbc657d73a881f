#include "covey/core/redis/rdb/encoding.hpp"

#include "covey/core/base/bytes.hpp"

#include <array>

namespace covey::core::rdb {

namespace {

constexpr auto crc_table = [] {
  constexpr uint64_t reflected_polynomial = 0x95ac9329ac4bc9b5;
  std::array<uint64_t, 256> result{};
  for (uint64_t i = 0; i < result.size(); ++i) {
    auto x = i;
    for (int bit = 0; bit < 8; ++bit)
      x = (x >> 1) ^ ((x & 1) != 0 ? reflected_polynomial : 0);
    result[i] = x;
  }
  return result;
}();

} // namespace

uint64_t little_endian(std::string_view bytes) {
  uint64_t result = 0;
  for (auto i = bytes.size(); i > 0; --i)
    result = result << 8 | static_cast<uint8_t>(bytes[i - 1]);
  return result;
}

int64_t signed_little_endian(std::string_view bytes) {
  if (bytes.empty())
    return 0;
  auto sign = uint64_t{1} << (8 * bytes.size() - 1);
  return static_cast<int64_t>((little_endian(bytes) ^ sign) - sign);
}

uint64_t big_endian(std::string_view bytes) {
  uint64_t result = 0;
  for (auto c : bytes)
    result = result << 8 | static_cast<uint8_t>(c);
  return result;
}

void append_little_endian(std::string& out, uint64_t x, size_t bytes) {
  for (; bytes > 0; --bytes, x >>= 8)
    out.push_back(static_cast<char>(x));
}

uint64_t crc64(uint64_t crc, std::string_view bytes) {
  for (auto c : bytes)
    crc = crc_table[(crc ^ static_cast<uint8_t>(c)) & 0xff] ^ (crc >> 8);
  return crc;
}

std::optional<std::string> lzf_decompress(std::string_view in, size_t size) {
  std::string out;
  byte_reader codes{in};
  while (codes.ok() && codes.remaining() > 0 && out.size() <= size) {
    size_t code = codes.u8();
    auto length = code >> 5;
    if (length == 0) {
      out += codes.raw(code + 1);
      continue;
    }
    if (length == 7)
      length += codes.u8();
    auto distance = ((code & 0x1f) << 8) + codes.u8() + 1;
    if (distance > out.size())
      return std::nullopt;
    // A match may overlap its own output.
    for (length += 2; length > 0; --length)
      out.push_back(out[out.size() - distance]);
  }
  if (!codes.done() || out.size() != size)
    return std::nullopt;
  return out;
}

} // namespace covey::core::rdb
