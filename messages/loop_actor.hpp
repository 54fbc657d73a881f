// Actors that run on an event loop.

#pragma once

#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/stateful_actor.hpp>

#include <atomic>
#include <cstddef>
#include <optional>
#include <type_traits>
#include <utility>

namespace covey {

using event_loop = caf::io::network::multiplexer;

/// As `scheduled_actor::resume`, without its locks, clock readings and rounds
/// over four queues, and with a `message_clock` for each message. Nothing: the
/// remaining messages need CAF's implementation.
std::optional<caf::resumable::resume_result>
handle_normal_messages(caf::scheduled_actor& self, caf::execution_unit* loop,
                       size_t max_messages);

/// An actor whose messages are handled by an event loop, if the system has one:
/// what arrives from the network then goes through the actors of the data path,
/// and back, without a change of threads. It must not block for longer than the
/// loop may be silent. Without a middleman (in tests and in the simulation) it
/// is an actor like any other.
///
/// `spawn_on` chooses the loop; the default is the middleman's. Spawned
/// detached it has a thread of its own as usual. `Base` may be a broker.
template <class Base>
class on_event_loop : public Base {
public:
  template <class... Ts>
  explicit on_event_loop(caf::actor_config& cfg, Ts&&... xs)
    : Base(cfg, std::forward<Ts>(xs)...),
      loop_(dynamic_cast<event_loop*>(cfg.host)) {
    auto& sys = this->home_system();
    if (loop() == nullptr && sys.has_middleman())
      loop_ = &sys.middleman().backend();
  }

  using Base::enqueue;

  void enqueue(caf::mailbox_element_ptr what,
               caf::execution_unit* where) override {
    auto* own = loop();
    // A broker's own implementation would choose the middleman's loop.
    // NOLINTNEXTLINE(bugprone-parent-virtual-call)
    caf::scheduled_actor::enqueue(std::move(what),
                                  own != nullptr ? own : where);
  }

  caf::resumable::resume_result resume(caf::execution_unit* where,
                                       size_t max_messages) override {
    // The broker of CAF's protocol prepares the loop in its own `resume`.
    if (!std::is_base_of_v<
          caf::io::basp_broker,
          Base> && (where == loop() || this->getf(Base::is_detached_flag)))
      if (auto result = handle_normal_messages(*this, where, max_messages))
        return *result;
    return Base::resume(where, max_messages);
  }

  /// The loop keeps what brokers are, and hands everything else on.
  caf::resumable::subtype_t subtype() const override {
    return loop() != nullptr ? caf::resumable::io_actor : Base::subtype();
  }

  /// Null without a middleman.
  event_loop* loop() const {
    return loop_.load(std::memory_order_relaxed);
  }
  /// Takes effect once the mailbox is empty. Not for brokers.
  void move_to(event_loop& next) {
    loop_.store(&next, std::memory_order_relaxed);
  }

private:
  std::atomic<event_loop*> loop_;
};

template <class State, class Base>
using loop_actor = on_event_loop<caf::stateful_actor<State, Base>>;

/// What functions that implement such an actor take first.
template <class Handle, class State>
using loop_pointer = loop_actor<State, typename Handle::base>*;

/// Spawns the function of a `loop_actor` on `loop`; null is the default loop.
template <class Function, class... Args>
caf::infer_handle_from_fun_t<Function>
spawn_on(caf::actor_system& sys, event_loop* loop, Function function,
         Args&&... args) {
  caf::actor_config config{loop};
  return sys.spawn_functor(std::true_type{}, config, function,
                           std::forward<Args>(args)...);
}

} // namespace covey
