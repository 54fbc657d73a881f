// Chooses the moves of one round of the balancer that even out the disks.

#pragma once

#include "covey/core/cluster/changes/disk_relief.hpp"

#include <set>

namespace covey::core {

/// The model outlives this object.
class disk_balancer {
public:
  /// Begins a move and applies it to the model, or returns false.
  using move_starter = std::function<bool(const replica_move&)>;

  explicit disk_balancer(disk_model& model) : model_(model) {}

  /// Continues the `earlier` plan, and then relieves the fullest disks first.
  void run(const std::vector<pending_move>& earlier, const move_permit& permit,
           const move_starter& begin);

  /// A fuller disk waits for the member's room, so it must get no other copy.
  bool is_reserved(member_index m) const {
    return members_.count(m) != 0;
  }
  /// The row is part of a plan, so it must not move for another reason.
  bool is_row_planned(size_t row) const {
    return rows_.count(row) != 0;
  }
  /// The moves that later rounds must begin, in order.
  const std::vector<pending_move>& pending() const {
    return pending_;
  }
  /// Whether leaderless slots should move, now that no partition does.
  bool needs_other_shares(const cluster_space& space) const;

private:
  /// Empty if the plan no longer applies.
  std::vector<replica_move> resume(const std::vector<pending_move>& earlier);
  void follow(const std::vector<replica_move>& plan, const move_starter& begin,
              bool is_resumed);

  disk_model& model_;
  std::set<member_index> members_;
  std::set<size_t> rows_;
  std::vector<pending_move> pending_;
};

} // namespace covey::core
