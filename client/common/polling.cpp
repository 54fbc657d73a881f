#include "covey/client/common/polling.hpp"

#include "covey/client/common/interrupt.hpp"

#include <algorithm>
#include <thread>
#include <utility>

namespace covey::client {

bool sleep_unless_interrupted(uint64_t ms, const std::function<bool()>& wakes) {
  using clock = std::chrono::steady_clock;
  auto end = clock::now() + std::chrono::milliseconds{ms};
  while (!was_interrupted() && clock::now() < end && !(wakes && wakes()))
    std::this_thread::sleep_until(
      std::min(end, clock::now() + std::chrono::milliseconds{50}));
  return !was_interrupted();
}

bool poll_schedule::next() {
  if (!std::exchange(has_begun_, true))
    return !was_interrupted();
  return !has_expired()
         && sleep_unless_interrupted(static_cast<uint64_t>(period_.count()));
}

} // namespace covey::client
