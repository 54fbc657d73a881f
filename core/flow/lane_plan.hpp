// How the traffic between two nodes is spread over their workers.

#pragma once

#include <algorithm>
#include <cstdint>

namespace covey::core {

inline constexpr uint32_t max_workers = 64;

/// How many extra connections (lanes) two nodes open. The aim is about four
/// peer connections per worker; with many peers, the links themselves suffice.
inline uint32_t lane_count(uint32_t our_workers, uint32_t their_workers,
                           uint32_t peers) {
  auto wanted = 4 * std::max(our_workers, their_workers) / std::max(peers, 1U);
  auto result = std::min({our_workers, their_workers, wanted, max_workers});
  return result > 1 ? result : 0;
}

/// One node's end of the lanes to one peer. `lanes` is from 1 to `workers`.
struct lane_plan {
  uint32_t lanes = 0;
  uint32_t workers = 1;
  /// The member index of the other node.
  uint32_t peer = 0;

  /// No two lanes share a worker.
  uint32_t worker_of(uint32_t lane) const {
    return (lane * workers / lanes + rotation()) % workers;
  }
  /// The lane that a worker sends through: its own, if it has one.
  uint32_t lane_of(uint32_t worker) const {
    auto position = (worker + workers - rotation()) % workers;
    return ((position + 1) * lanes - 1) / workers;
  }

private:
  /// With a lane per worker, each end serves the slots of its lane. Otherwise
  /// the lanes to different peers start at different workers.
  uint32_t rotation() const {
    return lanes == workers ? 0 : peer % workers;
  }
};

} // namespace covey::core
