// The clients of all policies that a seed has drawn.

#pragma once

#include "covey/tests/simulation/checks/coverage.hpp"
#include "covey/tests/simulation/world/merge_workload.hpp"
#include "covey/tests/simulation/world/sim_client.hpp"
#include "covey/tests/simulation/world/transaction_workload.hpp"
#include "covey/tests/simulation/world/update_workload.hpp"

#include <list>

namespace covey::simulation {

/// The mixed scenario's keyspace for `merge_workload`.
inline constexpr auto mergeable_keyspace = "merged";

bool has_wrong_clocks(const feature_set& drawn);

class mixed_load {
public:
  /// `on_success` is called after each acknowledged write.
  mixed_load(caf::actor_system& sys, sim_net& net, sim_cluster& cluster,
             history& log, const feature_set& drawn,
             const std::function<void()>& on_success);

  void start();
  void stop();
  /// Waits until no node can execute any of the requests sent so far.
  void drain();
  /// After recovery: reads every key, and checks the histories.
  std::vector<std::string> check();
  uint64_t sent() const;
  uint64_t acknowledged() const;

private:
  std::vector<std::string> read_plain_keys();

  caf::actor_system& sys_;
  sim_net& net_;
  sim_cluster& cluster_;
  history& log_;
  /// Of the clients of the `siblings` and `lww` keyspaces, if there are any.
  std::optional<workload> plain_;
  std::list<sim_client> clients_;
  std::optional<update_workload> updates_;
  std::optional<merge_workload> merges_;
  std::optional<transaction_workload> transactions_;
};

} // namespace covey::simulation
