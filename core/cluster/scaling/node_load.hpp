// The load of one member, as the autoscaler sees it.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace covey::core {

/// What the leaders of partitions cost a member's busiest worker, in
/// microseconds per second.
struct leader_load {
  uint32_t cost_us = 0;
  /// After the moves that are planned or running.
  uint32_t planned_us = 0;
  /// Why no new node could take a part of the planned load, or nothing.
  std::string obstacle{};
};

/// What one member has done lately.
struct node_load {
  member_index who = 0;
  bool up = true;
  /// Most agree that it is.
  bool down = false;
  /// It has told the rest.
  bool tells = true;
  /// Share of its processors that it was busy for.
  double busy = 0;
  uint64_t requests_per_s = 0;
  uint64_t p99_us = 0;
  uint64_t disk_used = 0;
  uint64_t disk_free = 0;
  /// It could have nodes added and retired.
  bool may_scale = true;
  leader_load leaders{};
};

/// For `disk_free`: without the reserve, unless the capacity is unknown.
inline uint64_t usable_free_bytes(uint64_t used, uint64_t free,
                                  uint64_t capacity) {
  return capacity == 0 ? free : capacity - std::min(capacity, used);
}

/// The part of its disk that the member's tables take.
inline double disk_share(const node_load& x) {
  auto all = static_cast<double>(x.disk_used + x.disk_free);
  return all == 0 ? 0 : static_cast<double>(x.disk_used) / all;
}

} // namespace covey::core
