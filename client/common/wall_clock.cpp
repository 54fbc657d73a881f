#include "covey/client/common/wall_clock.hpp"

#include <atomic>
#include <chrono>

namespace covey::client {

namespace {

/// How far this machine's clock is ahead of the cluster's.
std::atomic<uint64_t> clock_lead_ms{0};

uint64_t machine_clock_ms() {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(
      std::chrono::system_clock::now().time_since_epoch())
      .count());
}

} // namespace

void note_cluster_clock(const wire::StatusReply& status) {
  // A smaller difference may be the age of the status.
  constexpr uint64_t tolerance_ms = 1000;
  auto ours_ms = machine_clock_ms();
  auto theirs_ms = status.clock_us() / 1000;
  if (theirs_ms != 0 && ours_ms > theirs_ms + tolerance_ms)
    clock_lead_ms = ours_ms - theirs_ms;
}

uint64_t wall_clock_ms() {
  return machine_clock_ms() - clock_lead_ms;
}

} // namespace covey::client
