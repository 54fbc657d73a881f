// What the balancer remembers of partitions from one round to the next.

#pragma once

#include "covey/core/cluster/changes/partition_planner.hpp"

namespace covey::core {

/// Times are of a monotonic clock.
class cost_history {
public:
  /// A leader's figure covers the last 5 s, and a report may be 3 s old.
  static constexpr uint64_t warm_up_ms = 8'000;
  /// The time constant of the average.
  static constexpr uint64_t smoothing_ms = 15'000;
  static constexpr uint64_t rest_ms = 600'000;

  /// Replaces the reported costs by their averages, and sets `is_measured`,
  /// `is_resting` and the pending moves.
  void update(const cluster_view& view, balance_input& in, uint64_t now_ms);
  /// Call it once the plan's change is committed.
  void note_moves(const cluster_view& view, const balance_plan& plan,
                  uint64_t now_ms);

private:
  struct entry {
    uint64_t term = 0;
    partition_bounds range;
    uint64_t measured_from_ms = 0;
    /// 0 until the first measurement in this term and range.
    uint64_t sampled_ms = 0;
    uint64_t cost_us = 0;
    uint64_t rests_until_ms = 0;
  };

  static void add_sample(entry& x, partition_load& load, uint64_t now_ms);

  std::map<partition_ref, entry> entries_;
  /// Of the last update. Other members end all rests.
  std::vector<uuid> members_;
  std::vector<pending_move> pending_;
  /// They are given up if none of them can begin until then.
  uint64_t pending_until_ms_ = 0;
};

} // namespace covey::core
