// Ends the loss of a range once its damaged blocks hide nothing any more
// (docs/internals/design/damage.md).

#pragma once

#include "covey/storage/upkeep/upkeep_context.hpp"

#include <atomic>
#include <chrono>

namespace covey::storage {

/// Other replicas may have supplied all keys of a lost range one by one, but
/// none can say so. The segment's key digest can: it shows whether newer rows
/// have replaced every row that cannot be read.
class loss_review {
public:
  explicit loss_review(const upkeep_context& context) : context_(context) {}

  /// Does nothing unless a range is lost. A review reads the whole segment, so
  /// it is followed by a much longer pause.
  void step(WT_SESSION* session, const std::atomic<bool>& stopping);

private:
  using clock = std::chrono::steady_clock;

  const upkeep_context& context_;
  clock::time_point next_review_{};
};

} // namespace covey::storage
