#include "covey/runtime/node_clocks.hpp"

#include "covey/messages/message_clock.hpp"

#include <chrono>
#include <ctime>

namespace covey::runtime {

uint64_t wall_us() {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::microseconds>(
      std::chrono::system_clock::now().time_since_epoch())
      .count());
}

uint64_t uptime_us() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return static_cast<uint64_t>(now.tv_sec) * 1'000'000
         + static_cast<uint64_t>(now.tv_nsec) / 1'000;
}

uint64_t message_uptime_us() {
  return message_clock::now_us(uptime_us);
}

uint64_t message_wall_us() {
  constexpr uint64_t offset_lifetime_us = 1'000;
  thread_local uint64_t offset_us = 0;
  thread_local uint64_t valid_until_us = 0;
  auto now_us = message_uptime_us();
  if (now_us >= valid_until_us) {
    // In this order, a pause between the readings cannot date a message before
    // its arrival.
    auto exact_us = uptime_us();
    offset_us = wall_us() - exact_us;
    valid_until_us = now_us + offset_lifetime_us;
  }
  return now_us + offset_us;
}

uint64_t steady_ms() {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(
      std::chrono::steady_clock::now().time_since_epoch())
      .count());
}

} // namespace covey::runtime
