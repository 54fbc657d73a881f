// Finds out whether a partition is too busy, and where its load is halved.

#pragma once

#include "covey/core/cluster/ring/partition_layout.hpp"

#include <vector>

namespace covey::core {

/// Counts the commands of each second at the leader, and samples their keys.
class load_sampler {
public:
  /// The load must exceed the limit in this many seconds in a row.
  static constexpr uint32_t sustained_seconds = 10;

  /// Called for each batch and each round of chores. `now_ms` is monotonic.
  void follow(const split_settings& settings, uint64_t now_ms);
  /// `head` is the row of one of its keys, or empty if it has none.
  void note_command(std::string_view head);
  /// The advice must be dropped by `follow`, because no batch has come.
  bool is_stale(uint64_t now_ms) const {
    return now_ms >= second_began_ms_ + 2000;
  }
  const split_advice& advice() const {
    return advice_;
  }

private:
  partition_bounds range_;
  uint64_t commands_per_sample_ = 1;
  uint64_t second_began_ms_ = 0;
  /// Both count from the beginning of the second.
  uint64_t commands_ = 0;
  uint64_t next_sample_ = 0;
  uint32_t busy_seconds_ = 0;
  /// Of the busy seconds since the last decision.
  std::vector<std::string> samples_;
  split_advice advice_;
};

} // namespace covey::core
