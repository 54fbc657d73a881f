// Decides when a node that cannot serve its Memcached clients disconnects them.

#pragma once

#include "covey/core/base/request_hold.hpp"

#include <cstdint>
#include <utility>

namespace covey::core::memcached {

/// Clients avoid a server for up to a minute after a connection has failed, so
/// a short outage must not close any. Times are on a monotonic clock.
class outage_timer {
public:
  /// Links that have ended are open again within this time, if at all.
  static constexpr uint64_t reconnection_us = 2'000'000;
  /// The nodes of a cluster do not all start at the same moment.
  static constexpr uint64_t start_us = 10'000'000;

  explicit outage_timer(uint64_t now_us)
    : checked_us_(now_us), tolerated_until_us_(now_us + start_us) {}

  bool is_check_due(uint64_t now_us) const {
    return now_us >= checked_us_ + check_period_us;
  }
  /// `holds_requests`: the keyspace's requests wait out a stall, so the
  /// connections stay open for as long.
  void check(uint64_t now_us, bool can_serve, bool holds_requests = false) {
    // A pause of this node ends its links, and so looks like a partition.
    auto was_paused = now_us > std::exchange(checked_us_, now_us) + pause_us;
    if (can_serve || (was_paused && !is_out_of_service_))
      tolerated_until_us_
        = now_us + (holds_requests ? request_hold_us : reconnection_us);
    is_out_of_service_ = now_us > tolerated_until_us_;
  }
  /// As of the last check.
  bool is_out_of_service() const {
    return is_out_of_service_;
  }

private:
  static constexpr uint64_t check_period_us = 100'000;
  static constexpr uint64_t pause_us = 1'000'000;

  uint64_t checked_us_;
  uint64_t tolerated_until_us_;
  bool is_out_of_service_ = false;
};

} // namespace covey::core::memcached
