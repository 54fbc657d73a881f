// The handle of a remote actor, which knows the worker of its connection.

#pragma once

#include "covey/messages/atoms.hpp"
#include "covey/messages/burst_carrier.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/forwarding_actor_proxy.hpp>

#include <cstdint>
#include <thread>
#include <utility>

namespace covey {

class worker_proxy final : public caf::forwarding_actor_proxy {
public:
  worker_proxy(caf::actor_config& config, caf::actor broker, uint32_t index,
               event_loop* its_loop, burst_carrier* carrier = nullptr)
    : forwarding_actor_proxy(config, std::move(broker)), worker(index),
      loop(its_loop), carrier_(carrier) {}

  /// Null for a local actor, and in a system without workers.
  static const worker_proxy* of(const caf::strong_actor_ptr& actor) {
    return actor ? dynamic_cast<const worker_proxy*>(actor->get()) : nullptr;
  }

  /// Writes the message to the connection. If this returns false, send the
  /// message as usual; the order of a sender's messages is kept either way.
  bool try_send(const burst_message& x) const {
    // The base class keeps the broker alive until the proxy has terminated.
    return carrier_ != nullptr
           && std::this_thread::get_id() == loop->thread_id()
           && !getf(is_terminated_flag) && carrier_->send_burst(node(), x);
  }
  /// Gives a burst of the remote actor to `to`, as in `burst_receiver`. Only
  /// for the thread of `loop`.
  bool try_deliver(caf::abstract_actor& to, const burst_message& x) {
    // The cast is slow, and actor IDs are never reused.
    if (std::exchange(receiver_id_, to.id()) != to.id())
      receiver_ = dynamic_cast<burst_receiver*>(&to);
    return receiver_ != nullptr && receiver_->try_receive(*loop, x);
  }

  const uint32_t worker;
  event_loop* const loop;

private:
  burst_carrier* carrier_;
  /// The last argument of `try_deliver`.
  caf::actor_id receiver_id_ = caf::invalid_actor_id;
  burst_receiver* receiver_ = nullptr;
};

/// Sends `(burst_atom, bytes)`.
template <class Self, class Handle>
void send_client_burst(Self* self, const Handle& to, std::string bytes) {
  const auto* proxy
    = worker_proxy::of(caf::actor_cast<caf::strong_actor_ptr>(to));
  if (proxy == nullptr
      || !proxy->try_send({self->id(), proxy->id(), {}, 0, bytes}))
    self->send(to, burst_atom::value, std::move(bytes));
}

} // namespace covey
