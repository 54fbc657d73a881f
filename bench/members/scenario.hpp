// The events that a simulated cluster goes through, and what must hold after
// each.

#pragma once

#include <cstddef>
#include <cstdint>

namespace covey::bench {

inline constexpr size_t joining_members = 10;
/// Two in each rack.
inline constexpr size_t min_scenario_members = 20;

struct scenario_options {
  size_t members = 0;
  uint64_t seed = 0;
  double loss_percent = 0;
};

/// Runs failures, a join and a partition with at least `min_scenario_members`.
/// Prints its measurements. Throws std::runtime_error if a check fails.
void run_scenario(const scenario_options& options);

/// Checks, for two or more members, that no live member is reported as failed,
/// and that a heartbeat and a failure each spread within 3 log2 n rounds.
/// Prints and throws like `run_scenario`.
void run_gossip_scenario(const scenario_options& options);

} // namespace covey::bench
