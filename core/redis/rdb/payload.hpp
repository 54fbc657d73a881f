// Values as the payloads of DUMP and RESTORE, and as the records of an RDB
// file. A payload is a value, an RDB version and a checksum.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace covey::core::rdb {

/// Redis 7.0 and later accept the result. So does Redis 6, except for a stream.
std::string encode_payload(const std::string& packed_value);

/// The start of an RDB file that Redis 7.0 and later load.
std::string file_header();
/// The record that puts the following keys into `database`.
std::string database_record(uint64_t database);
/// An `expires_at_ms` of 0 means never.
std::string key_record(std::string_view key, const std::string& packed_value,
                       uint64_t expires_at_ms);
/// `checksum` is the `crc64` of all earlier bytes.
std::string file_footer(uint64_t checksum);

enum class payload_status : uint8_t {
  ok,
  wrong_version_or_checksum,
  malformed,
  too_large,
  /// `packed_value` has all fields, but not their expiry times.
  has_field_expiry,
};

struct decoded_payload {
  payload_status status = payload_status::ok;
  std::string packed_value;
};

/// The value may have `max_items` items and 32 MB.
decoded_payload decode_payload(std::string_view payload, size_t max_items);

} // namespace covey::core::rdb
