// Which policies, faults and administrative changes have met in a simulation.

#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

namespace covey::simulation {

enum class feature : uint8_t {
  // Policies.
  siblings,
  lww,
  mergeable,
  linearizable,
  // Faults: first those of `faults::kind`, in its order.
  crash,
  power_failure,
  power_after_ack,
  cut,
  slow_link,
  freeze,
  commit_errors,
  read_errors,
  full_disk,
  stalled_disk,
  actor_crash,
  clean_stop,
  clock_jump,
  fast_clock,
  split,
  nearly_full,
  slow_clock,
  lost_disk,
  /// A node is restored from a copy that was taken after a clean stop.
  clean_copy,
  /// The same with a copy that was taken while the node was running.
  live_copy,
  // Changes.
  add_keyspace,
  empty_keyspace,
  remove_keyspace,
  replication,
  weight,
  join,
  decommission,
  cancel,
  purge,
};

inline constexpr size_t feature_count = static_cast<size_t>(feature::purge) + 1;

using feature_set = std::set<feature>;

enum class dimension : uint8_t { policy, fault, change };

dimension dimension_of(feature x);
const char* to_string(feature x);

/// A set of pairs of features from different dimensions.
class coverage {
public:
  /// These features are in effect at the same moment.
  void note(const feature_set& together);
  bool has(feature x, feature y) const;
  /// Rounded down.
  uint32_t percent() const;
  /// The number of covered pairs, and a line for each feature that has not met
  /// all others.
  std::string report() const;

  /// One word, which carries the pairs to another process.
  std::string encode() const {
    return pairs_.to_string();
  }
  void add_encoded(const std::string& word) {
    pairs_ |= pair_bits{word};
  }

private:
  using pair_bits = std::bitset<feature_count * feature_count>;

  static size_t possible();

  pair_bits pairs_;
};

} // namespace covey::simulation
