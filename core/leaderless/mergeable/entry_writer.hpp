// What a procedure works on in a mergeable keyspace.

#pragma once

#include "covey/core/leaderless/mergeable/record_editor.hpp"
#include "covey/core/values/reply.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace covey::core {

/// Writes that would grow a key beyond these are refused. Merges never are.
struct merge_limits {
  /// Set members or map fields.
  size_t elements = 1000;
  /// Of one string, member or field value.
  size_t value_bytes = 1 << 20;
  /// Of all entries.
  size_t record_bytes = 4 << 20;
};

struct merge_settings {
  merge_limits limits;
  /// The time that relative expiry times count from.
  uint64_t date_ms = 0;
  /// For a new value whose command sets no expiry. 0: never.
  uint64_t default_expiry_ms = 0;
  uint64_t random = 0;
  /// The true time may be this much earlier than `date_ms`.
  uint64_t clock_doubt_ms = 0;
};

/// One key, and the limits of the write that changes it. Procedures check the
/// limits before they change anything, so a call that fails has no effect.
class entry_writer {
public:
  entry_writer(record_editor& editor, const merge_settings& settings)
    : editor_(editor), settings_(settings) {}

  record_editor& editor() {
    return editor_;
  }
  const merge_settings& settings() const {
    return settings_;
  }
  /// Replaces the key with a packed value. 0 means that it does not expire.
  reply assign(std::string_view packed, uint64_t expires_at_ms);
  /// Nil if the key may grow to this size.
  reply check_limits(size_t elements, size_t bytes, size_t largest_value);
  /// Counts a read of the whole value. Nil unless the write has read too much.
  reply count_read();
  /// An estimate of the bytes that reads have processed.
  size_t read_cost() const {
    return read_cost_;
  }
  /// Whether a call has failed because of a limit.
  bool exceeded_limit() const {
    return exceeded_limit_;
  }

private:
  record_editor& editor_;
  const merge_settings& settings_;
  size_t read_cost_ = 0;
  bool exceeded_limit_ = false;
};

} // namespace covey::core
