// When a node has forgotten the members that are removed.

#pragma once

#include <cstdint>

namespace covey::core {

/// Finds the newest epoch that the node has gone by for so long that its links
/// to removed members, and requests that knew them, have ended. Times are of a
/// monotonic clock.
class settled_epoch {
public:
  /// `first`: the process began with it, and has never met whom it has removed.
  settled_epoch(uint64_t first, uint64_t wait_ms)
    : wait_ms_(wait_ms), waits_(first) {}

  /// `adopted`: the epoch that all of the node goes by; `clean`: it keeps
  /// nothing for anybody who is removed. Epochs by their numbers; 0: none yet.
  uint64_t look(uint64_t adopted, bool clean, uint64_t now_ms) {
    if (waits_ == settled_ && adopted > settled_) {
      waits_ = adopted;
      due_ms_ = now_ms + wait_ms_;
    }
    if (clean && adopted >= waits_ && now_ms >= due_ms_)
      settled_ = waits_;
    return settled_;
  }

private:
  uint64_t wait_ms_;
  uint64_t settled_ = 0;
  /// The next one, until its time has come: those that follow must not put it
  /// off.
  uint64_t waits_;
  uint64_t due_ms_ = 0;
};

} // namespace covey::core
