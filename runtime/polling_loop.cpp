#include "covey/runtime/polling_loop.hpp"

#include "covey/runtime/few_threads.hpp"
#include "covey/runtime/process_time.hpp"

#include <caf/actor_system.hpp>

#include <algorithm>
#include <sched.h>

namespace covey::runtime {

polling_loop::polling_loop(caf::actor_system* sys)
  : default_multiplexer(sys),
    most_(dynamic_cast<const few_threads&>(sys->config()).idle_poll) {}

void polling_loop::run() {
  using clock = std::chrono::steady_clock;
  // Later than that others may have had the processor meanwhile.
  constexpr auto soon = std::chrono::milliseconds(1);
  // If an empty poll takes longer, another thread had the processor.
  constexpr clock::duration longest_poll = std::chrono::microseconds(5);
  note_event_loop_thread();
  auto is_busy = false;
  while (num_socket_handlers() > 0) {
    auto found = false;
    // Each look takes about a microsecond, of this thread alone.
    for (auto n = most_.count(); is_busy && !found && n > 0; --n) {
      auto polled = clock::now();
      found = poll_once(false);
      if (!found) {
        ::sched_yield();
        note_idle_poll(std::min(clock::now() - polled, longest_poll));
      }
    }
    if (found)
      continue;
    auto begin = clock::now();
    poll_once(true);
    is_busy = clock::now() < begin + soon;
  }
}

} // namespace covey::runtime
