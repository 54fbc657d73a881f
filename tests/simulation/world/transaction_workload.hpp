// Simulated clients that run transactions in a linearizable keyspace.

#pragma once

#include "covey/tests/simulation/checks/transaction_history.hpp"
#include "covey/tests/simulation/world/sim_cluster.hpp"

#include <array>
#include <functional>
#include <optional>
#include <vector>

namespace covey::simulation {

/// Creates the keyspace, and then starts transactions at random times through
/// random nodes. A write with an unknown outcome is retried with the same id.
class transaction_workload {
public:
  /// `on_success` is called at the moment of each successful reply.
  transaction_workload(caf::actor_system& sys, sim_net& net,
                       sim_cluster& cluster, std::function<void()> on_success);
  ~transaction_workload();
  transaction_workload(const transaction_workload&) = delete;
  transaction_workload& operator=(const transaction_workload&) = delete;

  void start();
  void stop() {
    running_ = false;
  }
  /// Once the faults have ended: reads the markers and returns the violations.
  std::vector<std::string> check();

  uint64_t sent() const {
    return sent_;
  }
  uint64_t acknowledged() const {
    return acknowledged_;
  }

private:
  /// Each hash tag has its own history.
  static constexpr size_t tag_count = 3;

  bool has_keyspace() const;
  void begin_transaction();
  void attempt(transaction_event& event, wire::PutRequest request,
               uint32_t retries);
  /// Reads the markers of the events in [first, last) of one tag.
  void read_markers(size_t tag, size_t first, size_t last);
  /// Calls `done` with the reply, or with null if there was none.
  void send(wire::PutRequest request,
            const std::function<void(const wire::PutReply*)>& done);
  bool await_replies();

  sim_net& net_;
  sim_cluster& cluster_;
  std::function<void()> on_success_;
  caf::actor actor_;
  caf::event_based_actor* self_ = nullptr;
  std::array<std::deque<transaction_event>, tag_count> events_;
  bool running_ = false;
  bool markers_read_ = false;
  uint64_t pending_ = 0;
  uint64_t sent_ = 0;
  uint64_t acknowledged_ = 0;
};

} // namespace covey::simulation
