// How long the commands of a client that has disconnected may keep running.

#pragma once

#include <cstdint>
#include <utility>

namespace covey::core {

/// Counts the checks of its owner, one a second, instead of reading a clock. A
/// pause of the node therefore does not count against the commands.
class departure_deadline {
public:
  /// Longer than a request can wait for admission and then through a stall.
  static constexpr uint32_t max_seconds_without_progress = 30;
  /// A rate quota or an outage can slow a long pipeline down to days.
  static constexpr uint32_t max_seconds = 300;

  /// Call it once a second. `progress` changes whenever a command starts or
  /// ends. Returns whether the remaining commands must be discarded.
  bool has_passed(uint64_t progress) {
    auto has_moved = std::exchange(progress_, progress) != progress;
    idle_seconds_ = has_moved ? 0 : idle_seconds_ + 1;
    return ++seconds_ > max_seconds
           || idle_seconds_ > max_seconds_without_progress;
  }

private:
  uint64_t progress_ = 0;
  uint32_t seconds_ = 0;
  uint32_t idle_seconds_ = 0;
};

} // namespace covey::core
