// Measures what a partition costs its leader, and where that load is halved.

#pragma once

#include "covey/core/linearizable/splits/key_samples.hpp"

#include <array>

namespace covey::core {

// A partition does not merge above this cost, or this part of `max_ops`. A
// split leaves more on its smaller side, so it does not split and merge in
// turn.
inline constexpr uint64_t max_merged_cost_us = 5'000;
inline constexpr uint64_t merge_load_divisor = 100;

/// Adds up the leader's execution time for each second. That is elapsed time,
/// not CPU time: it needs no system call, and it is the share of the worker
/// however little of a core a CPU quota or a neighbour leaves to the worker.
class load_sampler {
public:
  /// A partition is judged by this many busy seconds in a row.
  static constexpr uint64_t sustained_seconds = 10;

  /// All times are monotonic.
  explicit load_sampler(uint64_t now_us) : second_began_us_(now_us) {}

  /// Called for each batch and each round of chores.
  void follow(const split_settings& settings, uint64_t now_us);
  /// Called while splits are automatic. `head` is the row of one of the
  /// command's keys, or empty if it has none. It is left empty.
  void note_command(std::string& head);
  /// Ends a batch item, whose commands share its time equally. Returns their
  /// number.
  uint64_t note_item(uint64_t elapsed_us);
  /// Counts commands that another worker has run, and that took no time here.
  void note_elsewhere(std::string& head, uint64_t commands) {
    item_commands_ = commands;
    item_head_.swap(head);
  }
  /// Ends an item that does not count.
  void skip_item() {
    item_commands_ = 0;
  }

  /// `follow` must be called although no batch has come.
  bool is_due(uint64_t now_us) const;
  /// As in `split_report`.
  uint32_t cost_us() const;
  /// Whether the last second was too busy for a merge.
  bool forbids_merge() const {
    return forbids_merge_;
  }
  const sustained_load& load() const {
    return load_;
  }

private:
  struct period {
    uint64_t elapsed_us = 0;
    uint64_t busy_us = 0;
    uint64_t commands = 0;

    uint32_t cost_us() const;
    bool reaches(const split_limits& limits) const;
    /// A command counts even if it is too fast for the clock.
    uint64_t weight() const {
      return busy_us + commands;
    }
  };

  void end_second(const split_settings& settings, const period& second);

  partition_bounds range_;
  uint64_t second_began_us_;
  period second_;
  uint64_t last_weight_ = 0;
  /// The costs of the last seconds, as a ring, and how many it has received.
  std::array<uint32_t, 5> costs_{};
  uint64_t seconds_ = 0;
  /// The head is that of a random command of the current item.
  uint64_t item_commands_ = 0;
  std::string item_head_;
  uint64_t random_ = 0;
  /// Both cover the busy seconds since the last decision.
  period busy_;
  key_samples samples_;
  sustained_load load_;
  bool forbids_merge_ = false;
};

} // namespace covey::core
