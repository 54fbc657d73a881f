// What the leader of a partition tells operators about its locks.

#pragma once

#include <cstdint>

namespace covey::core {

struct lock_report {
  /// Unfinished parts of transactions, and the keys that they hold. A home that
  /// has committed holds no key, but counts until its other parts have.
  uint64_t parts = 0;
  uint64_t keys = 0;
  uint64_t oldest_ms = 0;
  /// Prepared parts that have ended without a commit during this leader's term.
  uint64_t aborts = 0;
};

} // namespace covey::core
