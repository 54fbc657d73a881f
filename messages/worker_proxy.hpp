// The handle of a remote actor, which knows the worker of its connection.

#pragma once

#include "covey/messages/loop_actor.hpp"

#include <caf/forwarding_actor_proxy.hpp>

#include <cstdint>
#include <utility>

namespace covey {

class worker_proxy final : public caf::forwarding_actor_proxy {
public:
  worker_proxy(caf::actor_config& config, caf::actor broker, uint32_t index,
               event_loop* its_loop)
    : forwarding_actor_proxy(config, std::move(broker)), worker(index),
      loop(its_loop) {}

  /// Null for a local actor, and in a system without workers.
  static const worker_proxy* of(const caf::strong_actor_ptr& actor) {
    return actor ? dynamic_cast<const worker_proxy*>(actor->get()) : nullptr;
  }

  const uint32_t worker;
  event_loop* const loop;
};

} // namespace covey
