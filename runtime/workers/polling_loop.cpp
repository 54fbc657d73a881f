#include "covey/runtime/workers/polling_loop.hpp"

#include "covey/messages/network/socket_activity.hpp"
#include "covey/runtime/few_threads.hpp"
#include "covey/runtime/heap_offsets.hpp"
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

bool polling_loop::poll_for_response() {
  using clock = std::chrono::steady_clock;
  // An empty poll takes about a microsecond. If it takes this long, another
  // thread had the processor.
  constexpr clock::duration longest_poll = std::chrono::microseconds(5);
  auto polled = clock::now();
  for (auto n = most_.count(); n > 0; --n) {
    if (turn(false))
      return true;
    ::sched_yield();
    auto now = clock::now();
    auto taken = now - std::exchange(polled, now);
    note_idle_poll(worker_, std::min(taken, longest_poll));
    if (taken > longest_poll)
      break;
  }
  return false;
}

void polling_loop::run() {
  using clock = std::chrono::steady_clock;
  // After a longer sleep, the node counts as idle.
  constexpr auto soon = std::chrono::milliseconds(1);
  ::pthread_setname_np(::pthread_self(),
                       ("covey.worker." + std::to_string(worker_)).c_str());
  note_event_loop_thread(worker_);
  offset_thread_heap();
  auto is_busy = false;
  while (num_socket_handlers() > 0) {
    if (!ready_.empty() || !inbox_.empty()) {
      turn(false);
      continue;
    }
    if (std::exchange(network::has_written_to_socket, false) && is_busy
        && poll_for_response())
      continue;
    if (most_.count() == 0) {
      turn(true);
      continue;
    }
    auto begin = clock::now();
    turn(true);
    is_busy = clock::now() < begin + soon;
  }
}

} // namespace covey::runtime
