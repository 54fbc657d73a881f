// Simulated clients that run read-modify-write commands on short-lived keys.

#pragma once

#include "covey/tests/simulation/checks/key_history.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <deque>
#include <string>
#include <vector>

namespace covey::simulation {

struct update_mix {
  /// Time between the starts of two histories.
  std::chrono::milliseconds interval{100};
  /// Values expire. Needs equal clocks.
  bool expiry = false;
  /// Plain writes race with the commands. Needs a cluster without faults.
  bool plain_writes = false;
};

/// Starts a history on a new key at a fixed rate, under both conflict policies.
/// A history has a few commands through random nodes, and then its key is idle,
/// so that no later write covers up what a fault has done.
class update_workload {
public:
  update_workload(caf::actor_system& sys, sim_net& net, sim_cluster& cluster,
                  const update_mix& mix);
  ~update_workload();

  void start();
  void stop() {
    running_ = false;
  }
  /// Once the faults have ended: reads every key and returns the violations.
  std::vector<std::string> check();

  uint64_t sent() const {
    return sent_;
  }
  uint64_t acknowledged() const {
    return acknowledged_;
  }

private:
  struct key_log {
    std::string keyspace;
    std::string key;
    std::vector<key_event> events;
    bool read_at_all = false;
  };

  void begin_history();
  void act(key_log& log);
  void write(key_log& log, const key_event& event, wire::PutRequest request);
  void read(key_log& log, core::consistency_level level);

  sim_net& net_;
  sim_cluster& cluster_;
  update_mix mix_;
  caf::actor actor_;
  caf::event_based_actor* self_ = nullptr;
  std::deque<key_log> logs_;
  bool running_ = false;
  /// Commands that are scheduled or in flight.
  uint64_t pending_ = 0;
  uint64_t sent_ = 0;
  uint64_t acknowledged_ = 0;
};

} // namespace covey::simulation
