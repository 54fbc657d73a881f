// The time with which a partition host dates the frames that it receives.

#pragma once

#include <cstdint>
#include <optional>

namespace covey::core {

/// Dates a host's contacts by its last tick, so that a message
/// costs no clock read.
class contact_clock {
public:
  /// `timeout_ms` is the election timeout.
  void tick(uint64_t now_ms, uint64_t timeout_ms) {
    if (ticked_ms_ && now_ms > *ticked_ms_ + timeout_ms)
      resumes_ms_ = now_ms + 2 * timeout_ms;
    ticked_ms_ = now_ms;
  }
  /// Nothing for a while after the host was paused: old messages are still
  /// arriving then, and a deposed leader has not timed out yet.
  std::optional<uint64_t> now_ms() const {
    return ticked_ms_ >= resumes_ms_ ? ticked_ms_ : std::nullopt;
  }

private:
  std::optional<uint64_t> ticked_ms_;
  uint64_t resumes_ms_ = 0;
};

} // namespace covey::core
