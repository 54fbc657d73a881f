// What a member has to do, as it has told last: read by any thread.

#pragma once

#include "covey/core/cluster/gossip/gossip.hpp"

#include <atomic>
#include <cstdint>

namespace covey {

/// Its parts may be of two tellings for a moment.
class shared_load {
public:
  void set(const core::told_load& x) {
    busy_permille_ = x.busy_permille;
    requests_per_s_ = x.requests_per_s;
    p99_us_ = x.p99_us;
    disk_used_ = x.disk_used;
    disk_free_ = x.disk_free;
    may_scale_ = x.may_scale;
    disk_room_ = x.disk_room;
    disk_capacity_ = x.disk_capacity;
    known_ = x.known;
  }
  core::told_load get() const {
    return {known_,     busy_permille_, requests_per_s_,
            p99_us_,    disk_used_,     disk_free_,
            may_scale_, disk_room_,     disk_capacity_};
  }

private:
  std::atomic<bool> known_{false};
  std::atomic<uint32_t> busy_permille_{0};
  std::atomic<uint32_t> requests_per_s_{0};
  std::atomic<uint32_t> p99_us_{0};
  std::atomic<uint64_t> disk_used_{0};
  std::atomic<uint64_t> disk_free_{0};
  std::atomic<bool> may_scale_{false};
  std::atomic<uint64_t> disk_room_{UINT64_MAX};
  std::atomic<uint64_t> disk_capacity_{0};
};

} // namespace covey
