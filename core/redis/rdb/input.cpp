#include "covey/core/redis/rdb/input.hpp"

#include "covey/core/redis/rdb/encoding.hpp"

#include <algorithm>

namespace covey::core::rdb {

void input::fail(std::string why) {
  if (ok())
    error_ = std::move(why);
}

void input::fail_damaged(const std::string& what) {
  fail("the file is damaged before byte " + std::to_string(offset_) + ": "
       + what);
}

bool input::at_end() {
  if (chunk_.empty())
    chunk_ = source_();
  return chunk_.empty();
}

std::string_view input::take(uint64_t most) {
  if (ok() && at_end())
    fail("the file is truncated or damaged: it ends unexpectedly after "
         + std::to_string(offset_) + " bytes");
  if (!ok())
    return {};
  auto result = chunk_.substr(0, most);
  chunk_.remove_prefix(result.size());
  offset_ += result.size();
  checksum_ = crc64(checksum_, result);
  return result;
}

uint8_t input::u8() {
  auto bytes = take(1);
  return bytes.empty() ? 0 : static_cast<uint8_t>(bytes.front());
}

std::string input::raw(uint64_t size) {
  std::string result;
  while (ok() && result.size() < size)
    result += take(size - result.size());
  return ok() ? std::move(result) : std::string{};
}

uint64_t input::length_after(uint8_t first) {
  if (first < 0x40)
    return first;
  if (first < 0x80)
    return uint64_t{first & 0x3fU} << 8 | u8();
  if (first <= 0x81)
    return big_endian(raw(first == 0x80 ? 4 : 8));
  fail_damaged("a length is invalid");
  return 0;
}

uint64_t input::length() {
  return length_after(u8());
}

bool input::admit(uint64_t size, uint64_t stored) {
  size = std::max(size, stored);
  if (size <= std::min<uint64_t>(max_string_bytes, budget_bytes_)) {
    budget_bytes_ -= size;
    return true;
  }
  skipped_bytes = size;
  while (ok() && stored > 0)
    stored -= take(stored).size();
  return false;
}

std::optional<std::string> input::string() {
  constexpr uint8_t first_integer = 0xc0;
  constexpr uint8_t compressed = 0xc3;
  auto first = u8();
  if (first >= first_integer && first < compressed)
    return std::to_string(
      signed_little_endian(raw(1U << (first - first_integer))));
  auto stored = first == compressed ? length() : length_after(first);
  auto size = first == compressed ? length() : stored;
  if (!admit(size, stored))
    return std::nullopt;
  if (first != compressed)
    return raw(size);
  auto result = lzf_decompress(raw(stored), size);
  if (!result)
    fail_damaged("a compressed string is invalid");
  return std::move(result).value_or("");
}

} // namespace covey::core::rdb
