// The payloads of DUMP and RESTORE: a value, an RDB version and a checksum.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace covey::core::rdb {

/// Redis 7.0 and later accept the result. So does Redis 6, except for a stream.
std::string encode_payload(const std::string& packed_value);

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

} // namespace covey::core::rdb
