// How the actors of a node share threads.

#pragma once

#include "covey/messages/random_node_id.hpp"
#include "covey/messages/registration.hpp"
#include "covey/runtime/workers/polling_loop.hpp"

#include <caf/io/middleman.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace covey::runtime {

/// Each change of threads costs a request more than the work that it hands
/// over: few threads that share one queue. Under CAF's default policy idle
/// workers look for work all the time, for twice the CPU time.
struct few_threads : system_config {
  few_threads(uint32_t threads, uint32_t idle_poll_us)
    : idle_poll(idle_poll_us) {
    load<caf::io::middleman, polling_loop>();
    random_node_id::mark_as_node(*this);
    set("scheduler.policy", caf::atom("sharing"));
    set("scheduler.max-threads", size_t{threads});
    set("middleman.workers", size_t{0});
    // A connection that a network has swallowed must end, so that dialling it
    // anew can work; links notice silence much earlier.
    set("middleman.heartbeat-interval", caf::timespan{std::chrono::seconds(1)});
    set("middleman.connection-timeout",
        caf::timespan{std::chrono::seconds(15)});
  }

  /// How long the busy loop looks for more before it sleeps.
  std::chrono::microseconds idle_poll;
};

} // namespace covey::runtime
