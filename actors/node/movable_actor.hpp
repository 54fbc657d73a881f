// An actor of the event loop that moves to another thread while it may block.

#pragma once

#include "covey/messages/loop_actor.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include <cstddef>
#include <functional>
#include <limits>
#include <utility>

namespace covey {

/// Each time the loop is about to run this actor, it asks `may_block`. If the
/// answer is yes, a thread that belongs to the actor handles its messages until
/// the mailbox is empty. As for any actor, only one thread runs it at a time.
template <class State, class Base>
class movable_actor : public loop_actor<State, Base> {
public:
  using super = loop_actor<State, Base>;

  template <class... Ts>
  explicit movable_actor(caf::actor_config& cfg, Ts&&... xs)
    : super(cfg, std::forward<Ts>(xs)...) {}

  caf::resumable::resume_result resume(caf::execution_unit* here,
                                       size_t max_messages) override {
    auto& sys = this->system();
    if (this->loop() == nullptr || here != this->loop() || !may_block
        || !may_block())
      return super::resume(here, max_messages);
    if (!runner_) {
      runner_ = sys.template spawn<caf::detached + caf::hidden>(runner);
      this->attach_functor([started = runner_] {
        caf::anon_send_exit(started, caf::exit_reason::kill);
      });
    }
    caf::anon_send(runner_, caf::strong_actor_ptr{this->ctrl()});
    return caf::resumable::awaiting_message;
  }

  std::function<bool()> may_block;

private:
  static caf::behavior runner(caf::event_based_actor* self) {
    return {[self](const caf::strong_actor_ptr& guest) {
      auto* job = static_cast<movable_actor*>(guest->get());
      while (job->resume(self->context(), std::numeric_limits<size_t>::max())
             == caf::resumable::resume_later) {
      }
    }};
  }

  caf::actor runner_;
};

/// What functions that implement such an actor take first.
template <class Handle, class State>
using movable_pointer = movable_actor<State, typename Handle::base>*;

} // namespace covey
