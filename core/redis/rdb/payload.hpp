// Values as the payloads of DUMP and RESTORE, and as the records of an RDB
// file. A payload is a value, an RDB version and a checksum.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core::rdb {

/// The latest time that Redis accepts for the expiry of a hash field, which is
/// in the year 4199.
inline constexpr uint64_t max_field_expiry_ms = (uint64_t{1} << 46) - 1;

/// Redis 7.0 and later accept the result. So does Redis 6, except for a stream.
/// A hash with expiring fields needs Redis 7.4.
std::string encode_payload(const std::string& packed_value);

/// The start of an RDB file that Redis 7.0 and later load.
std::string file_header();
/// The record that puts the following keys into `database`.
std::string database_record(uint64_t database);
/// An `expires_at_ms` of 0 means never. The times of hash fields are limited to
/// `max_field_expiry_ms`, because Redis refuses a whole file for one far time.
std::string key_record(std::string_view key, const std::string& packed_value,
                       uint64_t expires_at_ms);
std::string library_record(std::string_view source);
/// `checksum` is the `crc64` of all earlier bytes.
std::string file_footer(uint64_t checksum);

enum class payload_status : uint8_t {
  ok,
  wrong_version_or_checksum,
  malformed,
  too_large,
};

struct decoded_payload {
  payload_status status = payload_status::ok;
  std::string packed_value;
};

/// The value may have `max_items` items and 32 MB.
decoded_payload decode_payload(std::string_view payload, size_t max_items);

/// The payload of FUNCTION DUMP, which has the source of each library.
std::string encode_libraries(const std::vector<std::string>& sources);
payload_status decode_libraries(std::string_view payload,
                                std::vector<std::string>& sources);

} // namespace covey::core::rdb
