// How fast a member copies slots.

#pragma once

#include <cstdint>

namespace covey::core {

/// The highest rate that an operator may give, megabytes a second.
inline constexpr uint32_t max_copy_mb_per_s = 4096;

/// As fast as it may while clients ask for nothing. Beside requests it begins
/// with the least rate, goes a little faster every moment, and half as fast
/// when requests have become slower: additive increase, multiplicative decrease
/// (Chiu and Jain 1989), as TCP does it, so that members which copy from one
/// node come to share what that can spare. All times are of one steady clock.
class copy_pace {
public:
  /// Without a request for so long nobody asks for anything.
  static constexpr uint64_t idle_ms = 2'000;
  /// In so long it grows by the least rate.
  static constexpr uint64_t growth_ms = 1'000;
  /// Until requests have felt a change of the rate.
  static constexpr uint64_t effect_ms = 2'000;

  /// Bytes a second; `least` is kept up whatever requests feel, so that all
  /// copying ends.
  copy_pace(uint64_t least, uint64_t most) {
    limit(least, most);
  }
  void limit(uint64_t least, uint64_t most);
  /// Beside requests it is to begin anew.
  void restart() {
    asked_ = false;
  }
  /// Clients ask this node, or one that it copies from, for something.
  void asked(uint64_t now_ms);
  /// Requests there take longer than usual.
  void slowed(uint64_t now_ms);
  bool beside_requests(uint64_t now_ms) const {
    return asked_ && now_ms < asked_ms_ + idle_ms;
  }
  /// Bytes a second from now on.
  uint64_t rate(uint64_t now_ms);

private:
  uint64_t least_ = 0;
  uint64_t most_ = 0;
  uint64_t rate_ = 0;
  bool asked_ = false;
  uint64_t asked_ms_ = 0;
  /// When the rate was last raised, and since when it may be lowered again.
  uint64_t raised_ms_ = 0;
  uint64_t lower_from_ms_ = 0;
};

} // namespace covey::core
