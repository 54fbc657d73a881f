#include "covey/runtime/workers/polling_loop.hpp"

#include "covey/runtime/few_threads.hpp"
#include "covey/runtime/process_time.hpp"

#include <caf/actor_system.hpp>

#include <algorithm>
#include <pthread.h>
#include <sched.h>
#include <string>
#include <thread>
#include <utility>

namespace covey::runtime {

polling_loop::polling_loop(caf::actor_system* sys, uint32_t worker)
  : default_multiplexer(sys), worker_(worker),
    most_(dynamic_cast<const few_threads&>(sys->config()).idle_poll) {}

void polling_loop::exec_later(caf::resumable* job) {
  // Posted functions stay with CAF, which polls between their rounds: the Redis
  // port relies on that to yield.
  if (job->subtype() != caf::resumable::io_actor)
    return default_multiplexer::exec_later(job);
  if (std::this_thread::get_id() == thread_id()) {
    ready_.emplace_back(job, false);
    return;
  }
  inbox_.push({job, false});
  if (sleeps_ && sleeps_.exchange(false))
    post([] {});
}

bool polling_loop::sleep() {
  // Either a producer sees the flag, or this thread sees its job.
  sleeps_ = true;
  auto result = poll_once(inbox_.empty());
  sleeps_ = false;
  return result;
}

bool polling_loop::turn(bool may_sleep) {
  using clock = std::chrono::steady_clock;
  // Actors that keep waking each other must not starve the sockets.
  constexpr auto longest_turn = std::chrono::milliseconds(1);
  inbox_.take_all(ready_);
  if (ready_.empty())
    return may_sleep ? sleep() : poll_once(false);
  auto end = clock::now() + longest_turn;
  do {
    running_.swap(ready_);
    for (auto& job : running_)
      resume(std::move(job));
    running_.clear();
    handle_internal_events();
    inbox_.take_all(ready_);
  } while (!ready_.empty() && clock::now() < end);
  poll_once(false);
  return true;
}

void polling_loop::run() {
  using clock = std::chrono::steady_clock;
  // Later than that others may have had the processor meanwhile.
  constexpr auto soon = std::chrono::milliseconds(1);
  // If an empty poll takes longer, another thread had the processor.
  constexpr clock::duration longest_poll = std::chrono::microseconds(5);
  ::pthread_setname_np(::pthread_self(),
                       ("covey.worker." + std::to_string(worker_)).c_str());
  note_event_loop_thread(worker_);
  auto is_busy = false;
  while (num_socket_handlers() > 0) {
    auto found = false;
    // Each look takes about a microsecond, of this thread alone.
    for (auto n = most_.count(); is_busy && !found && n > 0; --n) {
      auto polled = clock::now();
      found = turn(false);
      if (!found) {
        ::sched_yield();
        note_idle_poll(worker_, std::min(clock::now() - polled, longest_poll));
      }
    }
    if (found)
      continue;
    auto begin = clock::now();
    turn(true);
    is_busy = clock::now() < begin + soon;
  }
}

} // namespace covey::runtime
