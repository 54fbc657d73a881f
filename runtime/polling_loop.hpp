// CAF's event loop, which does not sleep at once.

#pragma once

#include <caf/io/network/default_multiplexer.hpp>

#include <chrono>
#include <vector>

namespace covey::runtime {

/// Falling asleep, and being woken by whoever sends something, costs more than
/// most of what the loop does. So a busy one looks again for a moment, and lets
/// other threads run meanwhile. One that has had to wait for long sleeps at
/// once, the next time as well.
///
/// Actors that wake each other run without a poll in between. Requests that
/// arrive meanwhile form one batch, instead of a small one for each hop.
class polling_loop : public caf::io::network::default_multiplexer {
public:
  /// The settings of `sys` are `few_threads`.
  explicit polling_loop(caf::actor_system* sys);

  void run() override;
  void exec_later(caf::resumable* job) override;

private:
  /// Runs the ready actors, then polls. False if there was nothing to do.
  bool turn(bool may_sleep);

  /// How long it looks.
  std::chrono::microseconds most_;
  /// Actors that were woken on the loop's own thread, and the current round.
  std::vector<caf::intrusive_ptr<caf::resumable>> ready_;
  std::vector<caf::intrusive_ptr<caf::resumable>> running_;
};

} // namespace covey::runtime
