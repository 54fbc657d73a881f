// Slows a connection down to the rate quota of its keyspace.

#pragma once

#include "covey/actors/ports/port_session.hpp"

#include <functional>

namespace covey {

/// Redis and Memcached libraries do not retry an error, and some never read it.
/// A command beyond the rate therefore runs, and the next one waits.
class rate_pause {
public:
  /// `owner` has this object as a member.
  explicit rate_pause(port_session& owner) : owner_(owner) {}

  /// The session must start no command while this is true.
  bool is_on() const {
    return is_on_;
  }
  /// Returns the function that ends the pause. It may outlive the session.
  std::function<void()> begin() {
    is_on_ = true;
    return [this, weak = owner_.weak_from_this()] {
      if (auto session = weak.lock()) {
        is_on_ = false;
        // This starts the commands that have waited.
        session->sent(0);
      }
    };
  }

private:
  port_session& owner_;
  bool is_on_ = false;
};

} // namespace covey
