// What the leader of a partition tells operators about its locks.

#pragma once

#include <cstdint>

namespace covey::core {

struct lock_report {
  /// Prepared parts of transactions, and the keys that they hold.
  uint64_t parts = 0;
  uint64_t keys = 0;
  uint64_t oldest_ms = 0;
  /// Prepared parts that were aborted during this leader's term.
  uint64_t aborts = 0;
};

} // namespace covey::core
