// Compares the two tables of a copy, also while the source is written.

#pragma once

#include "covey/client/dynamodb/copy_context.hpp"

namespace covey::client {

struct comparison_result {
  /// The items that the Scan of the source has found.
  uint64_t compared = 0;
  uint64_t different = 0;
  /// Items that were written again and again while they were compared. The
  /// stream replaces each of them whole.
  uint64_t changing = 0;
};

/// How the comparison keeps pace with the changes that are being applied.
struct comparison_hooks {
  /// Called often.
  std::function<void()> tick;
  /// The source's time up to which the target has all changes, or nothing if no
  /// changes are being applied.
  std::function<std::optional<uint64_t>()> applied_until_ms;
};

/// Scans both tables, and reads each difference again after the lag has passed.
/// Names the first differences. Throws a `tool_error`.
comparison_result compare_tables(copy_context& x,
                                 const comparison_hooks& hooks);

} // namespace covey::client
