// The event loops of a node, with their threads and protocol brokers.

#pragma once

#include "covey/messages/loop_actor.hpp"
#include "covey/messages/network/middleman.hpp"
#include "covey/runtime/loop_monitor.hpp"
#include "covey/runtime/workers/polling_loop.hpp"

#include <cstdint>
#include <memory>
#include <thread>
#include <vector>

namespace covey::runtime {

/// `configured` is `runtime.workers`; 0 gives one for every two usable
/// processors.
uint32_t worker_count(uint32_t configured, double usable_cores);

/// Worker 0 is the middleman's own loop. Destroy this object after all actors
/// have exited, and before the actor system.
class worker_loops {
public:
  worker_loops(caf::actor_system& sys, uint32_t count);
  ~worker_loops();
  worker_loops(const worker_loops&) = delete;
  worker_loops& operator=(const worker_loops&) = delete;

  /// By worker.
  std::vector<event_loop*> loops() const;
  /// By worker: each runs a function on its loop.
  std::vector<loop_monitor::poster> posters() const;
  /// By worker: the brokers of clients and peer links.
  const std::vector<network::broker_place>& brokers() const {
    return brokers_;
  }
  /// By worker. A broker has at most one connection to each process, so lanes
  /// cannot share the brokers of their links. Empty with one worker.
  const std::vector<network::broker_place>& lane_brokers() const {
    return lane_brokers_;
  }

private:
  struct loop_thread {
    std::unique_ptr<polling_loop> loop;
    /// The loop runs for as long as this exists.
    event_loop::supervisor_ptr keeps_running;
    std::thread thread;
  };

  polling_loop& start_loop(caf::actor_system& sys, uint32_t worker);

  std::vector<loop_thread> threads_;
  std::vector<network::broker_place> brokers_;
  std::vector<network::broker_place> lane_brokers_;
};

} // namespace covey::runtime
