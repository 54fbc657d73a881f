// The actor type of peer links and lanes: takes a burst without a message.

#pragma once

#include "covey/core/base/shared_bytes.hpp"
#include "covey/messages/burst_carrier.hpp"
#include "covey/messages/loop_actor.hpp"

#include <exception>

namespace covey {

/// `State` has the function `bool receive(session, acknowledged, bytes)`, which
/// returns false to get the burst as a message. It must not use the current
/// message or its sender.
template <class State, class Handle>
class link_actor : public loop_actor<State, typename Handle::base>,
                   public burst_receiver {
public:
  using super = loop_actor<State, typename Handle::base>;
  using super::super;

  bool try_receive(caf::execution_unit& current,
                   const burst_message& x) override {
    // Only an idle actor has a blocked mailbox. Unblocking it keeps other
    // threads from scheduling the actor, as if it had been resumed.
    if (this->loop() != &current || !this->mailbox().try_unblock())
      return false;
    this->context(&current);
    auto is_taken = true;
    try {
      is_taken = this->state.receive(*x.session, x.acknowledged,
                                     core::shared_bytes::copy_of(x.bytes));
    } catch (...) {
      auto exception = std::current_exception();
      this->quit(this->call_handler(this->exception_handler_, this, exception));
    }
    if (!this->finalize() && !this->mailbox().try_block()) {
      // The loop releases this reference when the actor is idle again.
      caf::intrusive_ptr_add_ref(this->ctrl());
      current.exec_later(this);
    }
    return is_taken;
  }
};

} // namespace covey
