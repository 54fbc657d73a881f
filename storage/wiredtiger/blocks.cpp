#include "covey/storage/wiredtiger/blocks.hpp"

#include "covey/core/base/bytes.hpp"

#include <wiredtiger.h>

#include <charconv>
#include <cstring>
#include <endian.h>

namespace covey::storage {

namespace {

// Offsets in the descriptor at the start of a file.
constexpr size_t descriptor_version_at = 4;
constexpr size_t descriptor_checksum_at = 8;
// Offsets in all other blocks.
constexpr size_t block_size_at = 28;
constexpr size_t block_checksum_at = 32;
constexpr size_t block_flags_at = 36;
constexpr size_t block_data_at = 40;
/// Without the flag, the checksum covers only `checked_header_bytes`.
constexpr unsigned block_flag_checksums_data = 1;
constexpr size_t checked_header_bytes = 64;

// A record of the log begins with its length, and is padded.
constexpr size_t log_record_checksum_at = 4;
constexpr size_t log_record_data_at = 16;
constexpr size_t log_record_alignment = 128;

constexpr uint32_t descriptor_magic = 120897;
constexpr uint64_t extent_list_magic = 71002;
constexpr uint8_t checkpoint_version = 1;

uint32_t load_u32(const char* at) {
  uint32_t result = 0;
  std::memcpy(&result, at, sizeof(result));
  return le32toh(result);
}

void store_u32(char* at, uint32_t value) {
  value = htole32(value);
  std::memcpy(at, &value, sizeof(value));
}

uint32_t crc32c(const char* bytes, size_t size) {
  static const auto function = wiredtiger_crc32c_func();
  return function(bytes, size);
}

/// A checksum is computed while its own field is zero.
bool has_checksum(char* bytes, size_t size, size_t field_at) {
  auto stored = load_u32(bytes + field_at);
  store_u32(bytes + field_at, 0);
  auto computed = crc32c(bytes, size);
  store_u32(bytes + field_at, stored);
  return computed == stored;
}

/// WiredTiger's encoding of an unsigned integer.
uint64_t read_packed(core::byte_reader& in) {
  constexpr uint64_t one_byte_values = 1 << 6;
  constexpr uint64_t two_byte_values = 1 << 13;
  uint64_t first = in.u8();
  // Reading too much makes the reader fail.
  if (first < 0x80 || first > 0xe8)
    in.raw(in.remaining() + 1);
  if (first < 0xc0)
    return first & 0x3f;
  if (first < 0xe0)
    return one_byte_values + ((first & 0x1f) << 8 | in.u8());
  uint64_t value = 0;
  for (auto length = first & 0x0f; length > 0; --length)
    value = value << 8 | in.u8();
  return one_byte_values + two_byte_values + value;
}

block_address read_block_address(core::byte_reader& in,
                                 uint32_t allocation_bytes) {
  auto offset = (read_packed(in) + 1) * allocation_bytes;
  auto size = read_packed(in) * allocation_bytes;
  return {{offset, size}, static_cast<uint32_t>(read_packed(in))};
}

std::string from_hex(std::string_view text) {
  std::string result;
  for (; text.size() >= 2; text.remove_prefix(2)) {
    uint8_t byte = 0;
    std::from_chars(text.data(), text.data() + 2, byte, 16);
    result.push_back(static_cast<char>(byte));
  }
  return result;
}

} // namespace

bool is_intact_block(char* bytes, size_t size, uint64_t offset) {
  if (size < checked_header_bytes)
    return false;
  if (offset == 0)
    return load_u32(bytes) == descriptor_magic
           && has_checksum(bytes, size, descriptor_checksum_at);
  auto covers_data
    = (static_cast<uint8_t>(bytes[block_flags_at]) & block_flag_checksums_data)
      != 0;
  return load_u32(bytes + block_size_at) == size
         && has_checksum(bytes, covers_data ? size : checked_header_bytes,
                         block_checksum_at);
}

std::string descriptor_block(uint32_t allocation_bytes) {
  std::string result(allocation_bytes, '\0');
  store_u32(result.data(), descriptor_magic);
  store_u32(result.data() + descriptor_version_at, 1);
  store_u32(result.data() + descriptor_checksum_at,
            crc32c(result.data(), result.size()));
  return result;
}

std::optional<block_address> find_free_list(std::string_view checkpoint,
                                            uint32_t allocation_bytes) {
  auto bytes = from_hex(checkpoint);
  // The checkpoint of an empty file has no address.
  if (bytes.empty())
    return block_address{};
  core::byte_reader in{bytes};
  if (in.u8() != checkpoint_version)
    return std::nullopt;
  // The root page and the list of allocated extents come first.
  read_block_address(in, allocation_bytes);
  read_block_address(in, allocation_bytes);
  auto result = read_block_address(in, allocation_bytes);
  return in.ok() ? std::optional{result} : std::nullopt;
}

std::optional<std::vector<file_extent>>
decode_free_list(std::string block, const block_address& address) {
  if (!is_intact_block(block.data(), block.size(), address.extent.offset)
      || load_u32(block.data() + block_checksum_at) != address.checksum)
    return std::nullopt;
  core::byte_reader in{std::string_view{block}.substr(block_data_at)};
  if (read_packed(in) != extent_list_magic || read_packed(in) != 0)
    return std::nullopt;
  std::vector<file_extent> result;
  for (;;) {
    file_extent next{read_packed(in), read_packed(in)};
    if (!in.ok())
      return std::nullopt;
    if (next.offset == 0)
      return result;
    result.push_back(next);
  }
}

std::optional<uint64_t> end_of_log_records(std::string_view file,
                                           uint64_t offset) {
  while (offset + log_record_alignment <= file.size()) {
    uint64_t length = load_u32(file.data() + offset);
    if (length == 0)
      break;
    offset += (length + log_record_alignment - 1) / log_record_alignment
              * log_record_alignment;
  }
  if (offset > file.size()
      || file.find_first_not_of('\0', offset) != std::string_view::npos)
    return std::nullopt;
  return offset;
}

std::optional<uint64_t> stated_end_of_previous_log(std::string_view file) {
  if (file.size() < 2 * log_record_alignment)
    return std::nullopt;
  std::string record{file.substr(log_record_alignment, log_record_alignment)};
  core::byte_reader in{std::string_view{record}.substr(log_record_data_at)};
  if (!has_checksum(record.data(), record.size(), log_record_checksum_at)
      || read_packed(in) != WT_LOGREC_SYSTEM
      || read_packed(in) != WT_LOGOP_PREV_LSN)
    return std::nullopt;
  // The size of the operation and the number of the file come first.
  read_packed(in);
  read_packed(in);
  auto offset = read_packed(in);
  return in.ok() && offset != 0 ? std::optional{offset} : std::nullopt;
}

} // namespace covey::storage
