// A protocol broker that moves bursts without CAF's generic serialization.

#pragma once

#include "covey/messages/burst_message.hpp"

#include <caf/execution_unit.hpp>
#include <caf/io/connection_handle.hpp>
#include <caf/node_id.hpp>

namespace covey {

/// Only for the thread of the broker's loop. If a function returns false, it
/// has done nothing, and the message must take CAF's usual path.
class burst_carrier {
public:
  virtual bool send_burst(const caf::node_id& to, const burst_message& x) = 0;
  virtual bool deliver_burst(caf::io::connection_handle from,
                             const burst_message& x)
    = 0;

protected:
  ~burst_carrier() = default;
};

/// An actor that can handle a burst from a node without a message.
class burst_receiver {
public:
  /// Handles `x` at once if the actor is idle and runs on the loop `current`.
  /// Otherwise returns false, and `x` must be sent as a message.
  virtual bool try_receive(caf::execution_unit& current, const burst_message& x)
    = 0;

protected:
  ~burst_receiver() = default;
};

} // namespace covey
