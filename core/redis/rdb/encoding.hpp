// The numbers, checksum and compression of the RDB format of Redis and Valkey.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core::rdb {

/// The first bytes of a file. The version fills the header with digits.
inline constexpr std::string_view signature = "REDIS";
inline constexpr std::string_view valkey_signature = "VALKEY";
inline constexpr size_t header_bytes = 9;
/// Of Redis 8.8.
inline constexpr uint64_t newest_version = 14;
/// Of Valkey 9. Earlier releases write the format of Redis 7.2.
inline constexpr uint64_t valkey_version = 80;

constexpr bool is_known_version(uint64_t x) {
  return x <= newest_version || x == valkey_version;
}

/// How a value is encoded. DO NOT REORDER: Redis defines the numbers.
enum class value_type : uint8_t {
  string = 0,
  list = 1,
  set = 2,
  sorted_set_with_text_scores = 3,
  hash = 4,
  sorted_set = 5,
  unframed_module = 6,
  module = 7,
  hash_zipmap = 9,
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
  /// Release candidates of Redis 7.4 had another format under this number.
  valkey_expiring_hash = 22,
  expiring_hash = 24,
  expiring_hash_listpack = 25,
  stream_4 = 26,
  stream_5 = 27,
  array = 28,
};

/// DO NOT REORDER: Redis defines the numbers. Lower ones are value types.
enum class opcode : uint8_t {
  /// Metadata of a module in Redis, and an unfinished slot import in Valkey.
  extension = 243,
  slot_sizes = 244,
  function_library = 245,
  module_data = 247,
  idle_time = 248,
  frequency = 249,
  metadata = 250,
  table_sizes = 251,
  expiry_ms = 252,
  expiry_s = 253,
  database = 254,
  end = 255,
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
