// Puts the mechanisms that a seed has drawn to work on one keyspace.

#pragma once

#include "covey/tests/simulation/checks/mechanism_watch.hpp"
#include "covey/tests/simulation/faults/block_damage.hpp"
#include "covey/tests/simulation/world/feed_reader.hpp"
#include "covey/tests/simulation/world/transfer_workload.hpp"

namespace covey::simulation {

/// The keyspace of `transfer_workload`, with the replication of `model`.
core::keyspace draw_bank_keyspace(sim_net& net, const core::keyspace& model,
                                  const feature_set& drawn);

/// Each mechanism starts at its own random times. `disk_mishaps` restores
/// disks, and the cluster's options cause pieces.
class mechanism_mix {
public:
  /// The references outlive this object.
  mechanism_mix(sim_net& net, sim_cluster& cluster, sim_caller& caller,
                const feature_set& drawn);

  /// Before any fault: fills the quota if keys are to be evicted, and adds
  /// partitions if some are to be merged. Returns a violation, or nothing.
  std::string prepare();
  void begin_period(std::chrono::milliseconds duration);
  /// Call it in each step of a period.
  void act();
  /// The mechanisms that were in effect since the last call.
  feature_set take_active(std::optional<host> restored);
  /// After the faults: what this node has yet to finish, or nothing.
  std::string find_unfinished(host n);
  /// Once nothing is unfinished: the first violation, or nothing.
  std::string check();

  const transfer_workload& transfers() const {
    return transfers_;
  }

private:
  bool has(feature x) const {
    return drawn_.count(x) > 0;
  }
  core::keyspace bank() const;
  /// A value that may be evicted.
  wire::PutRequest next_filler();
  void propose_split(const core::keyspace& ks);
  void change_ranges(const core::keyspace& ks);

  sim_net& net_;
  sim_cluster& cluster_;
  sim_caller& caller_;
  const feature_set& drawn_;
  transfer_workload transfers_;
  std::optional<feed_reader> feed_;
  block_damage damage_;
  mechanism_watch watch_;
  /// The lines that are cut from `cut_from_` on, so that others relay.
  std::vector<std::pair<host, host>> cut_lines_;
  sim_net::time_point cut_from_;
  uint64_t fillers_ = 0;
};

} // namespace covey::simulation
