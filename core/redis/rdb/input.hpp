// The bytes, lengths and strings of an RDB file or DUMP payload.

#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core::rdb {

/// Returns the next bytes, which stay valid until the next call. Empty at the
/// end.
using byte_source = std::function<std::string_view()>;

/// After a failure, reads return zeros and empty strings. A loop over a
/// declared count must therefore check `ok`.
class input {
public:
  /// Twice the highest `limits.value-bytes`, since a listpack is one string.
  static constexpr size_t max_string_bytes = 128 << 20;

  /// Once strings of `budget_bytes` in total are read, all others are skipped.
  explicit input(byte_source source, uint64_t budget_bytes = UINT64_MAX)
    : source_(std::move(source)), budget_bytes_(budget_bytes) {}

  uint8_t u8();
  /// Memory grows with the bytes that arrive, not with `size`.
  std::string raw(uint64_t size);
  uint64_t length();
  /// Skips a string that is too large, and returns nothing for it.
  std::optional<std::string> string();
  bool at_end();
  /// What the source has delivered beyond `offset`.
  std::string_view unread() const {
    return chunk_;
  }

  /// Only the first failure is kept.
  void fail(std::string why);
  void fail_damaged(const std::string& what);
  bool ok() const {
    return error_.empty();
  }
  const std::string& error() const {
    return error_;
  }

  /// The size of the last skipped string, or 0. The caller resets it.
  uint64_t skipped_bytes = 0;
  /// Of the format. Set by the reader of the header.
  uint64_t version = 0;
  /// Hash fields that expire by this time are left out.
  uint64_t now_ms = 0;

  uint64_t offset() const {
    return offset_;
  }
  /// Of all bytes that have been read.
  uint64_t checksum() const {
    return checksum_;
  }

private:
  /// From 1 to `most` bytes; none after a failure.
  std::string_view take(uint64_t most);
  uint64_t length_after(uint8_t first);
  /// If the string is too large, skips its `stored` bytes and returns false.
  bool admit(uint64_t size, uint64_t stored);

  byte_source source_;
  std::string_view chunk_;
  uint64_t budget_bytes_;
  uint64_t offset_ = 0;
  uint64_t checksum_ = 0;
  std::string error_;
};

} // namespace covey::core::rdb
