// The numbers, checksum and compression of Redis's RDB format, versions 9 to
// 11.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core::rdb {

/// The first bytes of a file. Four digits with the version follow.
inline constexpr std::string_view signature = "REDIS";
/// Redis 5 and 6 write version 9, Redis 7.0 version 10, and Redis 7.2 version
/// 11.
inline constexpr uint64_t oldest_version = 9;
inline constexpr uint64_t newest_version = 11;

/// How a value is encoded. DO NOT REORDER: Redis defines the numbers.
enum class value_type : uint8_t {
  string = 0,
  list = 1,
  set = 2,
  sorted_set_with_text_scores = 3,
  hash = 4,
  sorted_set = 5,
  module = 7,
  list_ziplist = 10,
  intset = 11,
  sorted_set_ziplist = 12,
  hash_ziplist = 13,
  ziplist_quicklist = 14,
  stream_1 = 15,
  hash_listpack = 16,
  sorted_set_listpack = 17,
  listpack_quicklist = 18,
  stream_2 = 19,
  set_listpack = 20,
  stream_3 = 21,
};

/// The flags of an entry in a stream's listpack.
inline constexpr uint64_t entry_is_deleted = 1;
inline constexpr uint64_t entry_has_same_fields = 2;

// `bytes` has up to 8 bytes.
uint64_t little_endian(std::string_view bytes);
int64_t signed_little_endian(std::string_view bytes);
uint64_t big_endian(std::string_view bytes);
void append_little_endian(std::string& out, uint64_t x, size_t bytes);

/// Continues a CRC-64 with the Jones polynomial. The initial value is 0.
uint64_t crc64(uint64_t crc, std::string_view bytes);

/// Nothing unless `in` is LZF data for exactly `size` bytes. Unlike liblzf, it
/// allocates only as the output grows, so `size` need not be trusted.
std::optional<std::string> lzf_decompress(std::string_view in, size_t size);

} // namespace covey::core::rdb
