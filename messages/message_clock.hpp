// Lets the handler of one message share one reading of the clock.

#pragma once

#include <cstdint>
#include <utility>

namespace covey {

/// An event loop creates a `message_clock` for each message or socket event
/// that it handles. The node's clocks are then read at the first use, which is
/// after the message has arrived, and keep that time. Without such an object,
/// as on all other threads, every use reads the clock.
class message_clock {
public:
  message_clock() : was_active_(std::exchange(is_active, true)) {
    expire();
  }
  ~message_clock() {
    is_active = was_active_;
    expire();
  }
  message_clock(const message_clock&) = delete;
  message_clock& operator=(const message_clock&) = delete;

  /// The kept time, or else that of `read_us()`.
  template <class Read>
  static uint64_t now_us(Read read_us) {
    if (kept_us != 0)
      return kept_us;
    auto result = read_us();
    if (is_active)
      kept_us = result;
    return result;
  }
  /// The next use on this thread reads the clock again.
  static void expire() {
    kept_us = 0;
  }

private:
  static inline thread_local bool is_active = false;
  static inline thread_local uint64_t kept_us = 0;

  bool was_active_;
};

} // namespace covey
