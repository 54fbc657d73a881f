// Finds out whether a partition is too busy, and where its load is halved.

#pragma once

#include "covey/core/ring/partition_layout.hpp"

#include <vector>

namespace covey::core {

/// Counts the commands of each second at the leader, and samples their slots.
class load_sampler {
public:
  /// The load must exceed the limit in this many seconds in a row.
  static constexpr uint32_t sustained_seconds = 10;

  /// Called for each batch and each round of chores. `now_ms` is monotonic.
  void follow(const split_settings& settings, uint64_t now_ms);
  /// `slot` is that of one of its keys, or `slot_count` if it has none.
  void note_command(uint32_t slot);
  /// The advice must be dropped by `follow`, because no batch has come.
  bool is_stale(uint64_t now_ms) const {
    return now_ms >= second_began_ms_ + 2000;
  }
  /// 0 unless the partition should split.
  uint32_t advice() const {
    return advice_;
  }

private:
  slot_span range_;
  uint64_t commands_per_sample_ = 1;
  uint64_t second_began_ms_ = 0;
  /// Both count from the beginning of the second.
  uint64_t commands_ = 0;
  uint64_t next_sample_ = 0;
  uint32_t busy_seconds_ = 0;
  /// Of the busy seconds since the last decision.
  std::vector<uint32_t> samples_;
  uint32_t advice_ = 0;
};

} // namespace covey::core
