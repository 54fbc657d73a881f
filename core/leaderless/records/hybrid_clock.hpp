// The hybrid logical clock that stamps writes.

#pragma once

#include <cstdint>

namespace covey::core {

/// Stamps in microseconds since 1970 that exceed those that they replace, and
/// rise on one shard as long as the wall clock is not set back.
/// Source: Kulkarni et al., "Logical Physical Clocks", 2014, with the logical
/// part folded into the low bits: a stamp is one more than the highest known.
class hybrid_clock {
public:
  /// `max_drift_us`: a stamp further ahead of the wall clock is that of its key
  /// alone; others do not follow it.
  explicit hybrid_clock(uint64_t max_drift_us) : max_drift_us_(max_drift_us) {}

  /// The stamp of a write at wall clock `now_us` that must exceed `floor` (the
  /// stored stamp or the client's context): max(last + 1, floor + 1, now).
  uint64_t next(uint64_t now_us, uint64_t floor);
  /// The stamp of a write where stamps decide, asked for at `asked_us`:
  /// max(floor + 1, asked, at most now). A duplicate that another shard
  /// executes late is not younger for it than what was written meanwhile.
  static uint64_t of(uint64_t asked_us, uint64_t now_us, uint64_t floor);

private:
  uint64_t max_drift_us_;
  uint64_t last_ = 0;
};

} // namespace covey::core
