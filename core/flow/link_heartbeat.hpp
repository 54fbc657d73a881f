// When a peer connection sends a ping, and when it has been silent for too
// long.

#pragma once

#include <algorithm>
#include <cstdint>

namespace covey::core {

/// Well below the 15 s after which CAF closes a silent connection.
inline constexpr uint64_t max_idle_ping_ms = 5'000;

/// The longest ping interval of an idle link. Beyond 166 peers it grows, so
/// that a node never sends more than 67 pings and pongs per second.
inline uint64_t longest_idle_ms(uint64_t peers) {
  return std::max(max_idle_ping_ms, 30 * peers);
}

/// The ping interval of an idle link. It grows with the number of peers, so
/// that a node sends about as many pings as with four.
inline uint64_t idle_ping_ms(uint64_t heartbeat_ms, uint64_t peers) {
  return std::max(heartbeat_ms,
                  std::min(heartbeat_ms * peers / 4, longest_idle_ms(peers)));
}

/// The longest delay between connection attempts. It keeps the attempts of a
/// node below about 30 per second, however many members are unreachable.
inline uint64_t max_redial_ms(uint64_t configured_ms, uint64_t unreachable) {
  return std::max(configured_ms, 50 * unreachable);
}

/// Silence counts only while a ping is unanswered, so each end chooses its own
/// interval. Times are milliseconds on a monotonic clock.
class link_heartbeat {
public:
  enum class action : uint8_t { none, ping, time_out };

  link_heartbeat(uint64_t heartbeat_ms, uint64_t timeout_ms)
    : heartbeat_ms_(heartbeat_ms), timeout_ms_(timeout_ms) {}

  /// A session begins, and the caller sends the first ping.
  void start(uint64_t now_ms) {
    silent_since_ms_ = pinged_ms_ = ticked_ms_ = now_ms;
    unanswered_ = true;
    in_use_ = false;
  }
  void heard(uint64_t now_ms) {
    silent_since_ms_ = now_ms;
    unanswered_ = false;
  }
  /// The next ping is due after the short interval.
  void note_use() {
    in_use_ = true;
  }
  /// A ping that was much slower than the `shortest_ms` of the recent ones is
  /// repeated soon, so that an idle link finds a slow network as fast as a busy
  /// one.
  void note_round_trip(uint64_t ms, uint64_t shortest_ms) {
    constexpr uint64_t tolerance_ms = 100;
    in_use_ = in_use_ || ms > 2 * shortest_ms + tolerance_ms;
  }

  action tick(uint64_t now_ms, uint64_t idle_ms) {
    // After a pause of this process, silence proves nothing.
    if (unanswered_ && now_ms > ticked_ms_ + timeout_ms_ / 2)
      silent_since_ms_ = now_ms;
    ticked_ms_ = now_ms;
    if (unanswered_ && silence_ms(now_ms) > timeout_ms_)
      return action::time_out;
    if (now_ms < next_ping_ms(idle_ms))
      return action::none;
    if (!unanswered_ && silence_ms(now_ms) > heartbeat_ms_)
      silent_since_ms_ = now_ms - heartbeat_ms_;
    unanswered_ = true;
    in_use_ = false;
    pinged_ms_ = now_ms;
    return action::ping;
  }
  /// `tick` has nothing to do before this time.
  uint64_t due_ms(uint64_t idle_ms) const {
    return unanswered_ ? 0 : next_ping_ms(idle_ms);
  }
  uint64_t silence_ms(uint64_t now_ms) const {
    return now_ms - std::min(now_ms, silent_since_ms_);
  }

private:
  uint64_t next_ping_ms(uint64_t idle_ms) const {
    return pinged_ms_
           + (in_use_ || unanswered_ ? heartbeat_ms_
                                     : std::max(idle_ms, heartbeat_ms_));
  }

  uint64_t heartbeat_ms_;
  uint64_t timeout_ms_;
  uint64_t silent_since_ms_ = 0;
  uint64_t pinged_ms_ = 0;
  uint64_t ticked_ms_ = 0;
  bool unanswered_ = false;
  bool in_use_ = false;
};

} // namespace covey::core
