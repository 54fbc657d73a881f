// Lets expired mergeable keys go while a full replica holds up the purge
// watermark (docs/internals/design/purge.md).

#pragma once

#include <algorithm>
#include <cstdint>

namespace covey::core {

/// For one slot of one replica: a time such that, for each stored key that
/// expired before it, no other replica has an extension that this one lacks.
/// Times are milliseconds since 1970.
class expiry_horizon {
public:
  /// Zero if nothing is known.
  uint64_t at_ms() const {
    return at_ms_;
  }

  /// This replica has fetched the updates to its expired keys from all others,
  /// in sessions that began at `began_ms` or later. A write reaches a replica
  /// within `lag_ms` of its timestamp.
  void checked(uint64_t began_ms, uint64_t lag_ms) {
    if (began_ms > arrival_ms_ && began_ms > lag_ms)
      at_ms_ = std::max(at_ms_, began_ms - lag_ms);
  }

  /// A key that has already expired was stored. Earlier sessions may have
  /// skipped it.
  void expired_key_arrived(uint64_t now_ms) {
    at_ms_ = 0;
    arrival_ms_ = std::max(arrival_ms_, now_ms);
  }

private:
  uint64_t at_ms_ = 0;
  uint64_t arrival_ms_ = 0;
};

} // namespace covey::core
