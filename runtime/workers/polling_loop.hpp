// CAF's event loop, which does not sleep at once.

#pragma once

#include "covey/runtime/workers/job_inbox.hpp"

#include <caf/io/network/default_multiplexer.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <vector>

namespace covey::runtime {

/// Falling asleep, and being woken by whoever sends something, costs more than
/// most of what the loop does. So a busy loop that has written to a socket
/// polls for the response for a moment, unless another thread needs the
/// processor. A loop that only waits for a sync or a tick sleeps at once.
///
/// Actors that wake each other run without a poll in between. Requests that
/// arrive meanwhile form one batch, instead of a small one for each hop. Waking
/// an actor from another thread needs a system call only if the loop sleeps.
class polling_loop : public caf::io::network::default_multiplexer {
public:
  /// The settings of `sys` are `few_threads`.
  explicit polling_loop(caf::actor_system* sys, uint32_t worker = 0);

  void run() override;
  void exec_later(caf::resumable* job) override;

private:
  /// Runs the ready actors, then polls. False if there was nothing to do.
  bool turn(bool may_sleep);

  /// Polls without sleeping. False if no work has arrived in time.
  bool poll_for_response();

  /// Polls the sockets, and waits for them unless another thread has work.
  bool sleep();

  uint32_t worker_;
  job_inbox inbox_;
  std::atomic<bool> sleeps_{false};
  /// How long it looks.
  std::chrono::microseconds most_;
  /// Actors that were woken on the loop's own thread, and the current round.
  std::vector<caf::intrusive_ptr<caf::resumable>> ready_;
  std::vector<caf::intrusive_ptr<caf::resumable>> running_;
};

} // namespace covey::runtime
