// Asks a node's authenticator to check a password, from outside of the actors.

#pragma once

#include "covey/messages/handles.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <mutex>

namespace covey::runtime {

/// Thread-safe. Must live longer than the actor system.
class login_checker {
public:
  using handler = std::function<void(const core::login_result&)>;

  /// `authenticator` may return null.
  void connect(caf::actor_system& sys,
               std::function<authenticator_actor()> authenticator);
  void disconnect();
  /// Calls `done` on any thread, with `busy` if there is no response.
  void check(login_attempt x, const handler& done);

private:
  std::mutex mutex_;
  caf::actor_system* sys_ = nullptr;
  std::function<authenticator_actor()> authenticator_;
};

} // namespace covey::runtime
