// Disks that are lost, or replaced by old copies, while other faults strike.

#pragma once

#include "covey/tests/simulation/checks/coverage.hpp"
#include "covey/tests/simulation/faults/member_operator.hpp"

#include <optional>
#include <vector>

namespace covey::simulation {

/// Each period of faults has at most one mishap, because a quorum write is
/// guaranteed only two copies.
class disk_mishaps {
public:
  disk_mishaps(sim_net& net, sim_cluster& cluster, member_operator& members,
               const feature_set& drawn);

  /// The number of periods that the drawn mishaps need.
  size_t count() const {
    return kinds_.size();
  }
  /// Copies the disks that will be restored. Call once, under load and without
  /// faults.
  void take_copies();
  /// Starts a period, whose mishap happens within `duration`.
  void begin_period(std::chrono::milliseconds duration);
  /// Makes the mishap happen once it is due.
  void act();
  /// Gives the restored node an empty disk if the node stays in doubt while its
  /// peers keep refusing values that they have purged. The manual asks the
  /// operator to do that. Call repeatedly after the faults.
  void replace_outdated_copy();
  /// The mishap of this period, if it has happened.
  std::optional<feature> in_effect() const {
    return in_effect_;
  }

  /// The node that has got an old copy of its disk in this period.
  std::optional<host> restored_node() const {
    return restored_ ? std::optional{restored_->node} : std::nullopt;
  }

private:
  struct saved_disk {
    feature kind;
    host node;
    core::uuid member;
    sim_cluster::disk_copy copy;
  };

  struct restored_disk {
    host node;
    sim_net::time_point next_check;
    /// The peers' count of refused values at the last check.
    std::optional<uint64_t> refusals;
  };

  bool restore(feature kind);

  sim_net& net_;
  sim_cluster& cluster_;
  member_operator& members_;
  std::vector<feature> kinds_;
  std::vector<saved_disk> saved_;
  size_t periods_ = 0;
  sim_net::time_point due_;
  std::optional<feature> in_effect_;
  std::optional<restored_disk> restored_;
};

} // namespace covey::simulation
