// What the change feed of a linearizable keyspace records, and for how long.

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace covey::core {

class byte_reader;
class byte_writer;

/// DO NOT REORDER: the numbers travel and are stored.
enum class feed_content : uint8_t {
  off = 0,
  keys = 1,
  new_values = 2,
  /// Old and new values.
  both = 3,
};

/// "off", "keys", "new" or "both".
const char* to_string(feed_content x);
std::optional<feed_content> parse_feed_content(std::string_view text);

/// Ten years.
inline constexpr uint64_t max_feed_retention_s = 315'360'000;
inline constexpr uint32_t max_feed_mb = 1 << 20;

/// Bounds the encoding of a record without its key and values.
inline constexpr size_t max_feed_record_overhead = 80;

struct feed_settings {
  feed_content content = feed_content::off;
  uint64_t retention_s = 86'400;
  /// Of each partition.
  uint32_t max_mb = 1024;

  bool is_on() const {
    return content != feed_content::off;
  }
};

inline bool operator==(const feed_settings& x, const feed_settings& y) {
  return x.content == y.content && x.retention_s == y.retention_s
         && x.max_mb == y.max_mb;
}
inline bool operator!=(const feed_settings& x, const feed_settings& y) {
  return !(x == y);
}

/// A change of the settings. What is not given stays.
struct feed_change {
  std::optional<feed_content> content;
  std::optional<uint64_t> retention_s;
  std::optional<uint32_t> max_mb;

  bool empty() const {
    return !content && !retention_s && !max_mb;
  }
  /// Turning the feed off also resets its limits.
  feed_settings applied_to(feed_settings x) const;
};

void write_feed_settings(byte_writer& out, const feed_settings& x);
/// The result is not validated.
feed_settings read_feed_settings(byte_reader& in);

} // namespace covey::core
