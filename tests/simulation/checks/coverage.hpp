// Which policies, faults, changes and mechanisms have met in a simulation.

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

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
  // Mechanisms, each with the condition under which it is in effect.
  /// A disk has a bad block that is not repaired.
  damage,
  /// A node receives rows for a repair.
  repair,
  /// An epoch has begun a split, and none has ended it.
  partition_split,
  /// An epoch has begun a merge, and none has published or cancelled it.
  partition_merge,
  /// A client waits for a transaction across partitions.
  transaction,
  /// A batch of requests travels through a third node.
  relay,
  /// A piece of a large Raft entry travels.
  pieces,
  /// A leader evicts a key.
  eviction,
  /// A reader receives records of the change feed.
  feed,
  /// A node that runs on an old copy of its disk has not caught up.
  restore,
};

inline constexpr size_t feature_count
  = static_cast<size_t>(feature::restore) + 1;

using feature_set = std::set<feature>;

enum class dimension : uint8_t { policy, fault, change, mechanism };

dimension dimension_of(feature x);
const char* to_string(feature x);

/// The pairs that a sweep is meant to cover.
enum class pair_scope : uint8_t {
  /// Two of a policy, a fault and a change.
  without_mechanisms,
  /// A mechanism and any other feature.
  with_mechanisms,
};

/// Counts how often pairs of features were in effect together.
class coverage {
public:
  /// These features are in effect at the same time.
  void note(const feature_set& together);
  uint64_t count(feature x, feature y) const;
  /// Rounded down.
  uint32_t percent(pair_scope scope) const;
  /// The number of covered pairs, and a line for each feature that has not met
  /// all others.
  std::string report(pair_scope scope) const;
  bool have_all_mechanisms_met() const;
  /// A table of the counts of all pairs of mechanisms.
  std::string mechanism_table() const;

  /// One line, which carries the counts to another process.
  std::string encode() const;
  void add_encoded(const std::string& line);

private:
  /// The lesser feature is first.
  std::map<std::pair<feature, feature>, uint64_t> counts_;
};

} // namespace covey::simulation
