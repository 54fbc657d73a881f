// The partitions that splits have added to a linearizable keyspace.

#pragma once

#include "covey/core/cluster/ring/key_span.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace covey::core {

class byte_reader;
class byte_writer;

/// The hash slots from `first` up to, not including, `end`.
struct slot_span {
  uint32_t first = 0;
  uint32_t end = 0;

  uint32_t size() const {
    return end - first;
  }
  bool has(uint32_t slot) const {
    return first <= slot && slot < end;
  }
};

/// Identifies the range of a partition, and may only be compared for equality.
/// In an ordered keyspace, the numbers are the label of the partition, and that
/// of the next one or else `slot_count`. Otherwise they are those of its
/// `slots_of_partition`.
struct partition_bounds {
  uint32_t first = 0;
  uint32_t end = 0;

  bool empty() const {
    return first == end;
  }
};

inline bool operator==(const partition_bounds& x, const partition_bounds& y) {
  return x.first == y.first && x.end == y.end;
}
inline bool operator!=(const partition_bounds& x, const partition_bounds& y) {
  return !(x == y);
}

struct added_partition {
  /// Never used again, even if the split is cancelled.
  uint32_t id = 0;
  /// Its range ends where that of the next partition begins. In an ordered
  /// keyspace this is its *label*: the ID modulo `slot_count`.
  uint32_t first_slot = 0;
  /// It belongs on the replicas of this slot, which need not be in its range.
  uint32_t placing_slot = 0;
  /// The number of the epoch that founded it. It identifies the split, and is
  /// the Raft group's first era, so its versions exceed those of the source.
  uint64_t era = 0;
  /// Sorted voter IDs.
  std::vector<uint64_t> founders{};
  /// Only in an ordered keyspace: a `boundary_after`.
  std::string first_key{};
};

/// The target gets the source's slots from its `first_slot` on.
struct pending_split {
  uint32_t source = 0;
  added_partition target;
  /// How often the split has started again with another target.
  uint32_t restarts = 0;
};

/// The target, which has the range before that of the source, gets all its
/// keys.
struct pending_merge {
  uint32_t source = 0;
  uint32_t target = 0;
  /// The number of the epoch that began the merge.
  uint64_t era = 0;
  /// Set once the merge is published. The source then exists a little longer,
  /// so that the requests on their way to it are refused and not lost.
  std::optional<added_partition> retired{};
};

inline constexpr uint32_t max_split_mb = 1 << 20;
inline constexpr uint32_t max_split_ops = 100'000'000;

/// When a partition splits by itself.
struct split_limits {
  bool is_automatic = false;
  uint32_t max_mb = 1024;
  /// Commands per second.
  uint32_t max_ops = 10'000;
};

inline bool operator==(const split_limits& x, const split_limits& y) {
  return x.is_automatic == y.is_automatic && x.max_mb == y.max_mb
         && x.max_ops == y.max_ops;
}
inline bool operator!=(const split_limits& x, const split_limits& y) {
  return !(x == y);
}

/// The size at which a partition splits. It doubles for every 64 partitions
/// beyond 512, so that a keyspace does not run out of partitions.
inline uint64_t split_size_mb(uint32_t max_mb, size_t partitions) {
  return uint64_t{max_mb} << (partitions > 512 ? (partitions - 512) / 64 : 0);
}

void write_split_limits(byte_writer& out, const split_limits& x);
/// The result is not validated.
split_limits read_split_limits(byte_reader& in);

struct partition_layout {
  bool may_split = false;
  split_limits limits;
  /// In the order of their ranges.
  std::vector<added_partition> added;
  /// A keyspace has one split or merge at a time.
  std::optional<pending_split> pending;
  /// Of all splits. The IDs follow those of the initial partitions.
  uint32_t targets_founded = 0;
  /// Partitions are ranges of keys. It is chosen when the keyspace is created,
  /// and needs `has_transactions`.
  bool is_ordered = false;
  /// Transactions may span partitions. It needs `may_split`, and can be
  /// turned off only while there is one partition.
  bool has_transactions = false;
  std::optional<pending_merge> merge{};
  /// How many merges have been published.
  uint32_t merges = 0;
  /// Labels that merges have freed shortly before their turn to be reused.
  /// Splits skip each of them once.
  std::vector<uint32_t> skipped_labels{};
};

/// A change of the settings for splits. What is not given stays.
struct splits_change {
  enum class mode : uint8_t { off, manual, automatic };

  std::optional<mode> what;
  std::optional<uint32_t> max_mb;
  std::optional<uint32_t> max_ops;

  std::optional<bool> transactions{};

  /// Any mode but `automatic` also resets the limits. Transactions allow manual
  /// splits, unless the mode is given.
  void apply_to(partition_layout& x) const;
};

std::optional<splits_change::mode> parse_split_mode(std::string_view text);
/// "off", "manual" or "auto".
const char* split_mode_of(const partition_layout& x);

/// Only a layout with `may_split` is stored.
void write_layout(byte_writer& out, const partition_layout& x);
/// The result is not validated.
partition_layout read_layout(byte_reader& in);

/// What the log of a partition says about its range.
struct split_settings {
  bool may_split = false;
  /// As the epoch has published it. Empty for the target of a pending split.
  partition_bounds range{};
  /// Of the pending split, if the partition is its source or target: the
  /// target's era and first slot.
  uint64_t split = 0;
  uint32_t split_slot = 0;
  split_limits limits{};
  /// `split` is the era of a merge, and `split_slot` its source's first slot.
  bool is_merge = false;
  bool is_ordered = false;
  /// In an ordered keyspace: the partition's keys, and the target's first key.
  key_span keys{};
  std::string split_key{};
};

/// Where the leader of a partition would split it.
struct split_advice {
  /// 0 in an ordered keyspace.
  uint32_t slot = 0;
  /// Only in an ordered keyspace: a `boundary_after`.
  std::string key{};

  /// False: it would not split the partition.
  explicit operator bool() const {
    return slot != 0 || !key.empty();
  }
};

/// What a leader has found in the last ten seconds. All zero unless splits are
/// automatic and the partition was busy throughout.
struct sustained_load {
  /// As `split_report::cost_us`.
  uint32_t cost_us = 0;
  /// It has reached `split_limits::max_ops`.
  bool exceeds_ops = false;
  /// Where the load is halved.
  split_advice advice{};
  /// Set if no split can divide the load: the busiest key of the slot that has
  /// most of it, or in an ordered keyspace that key or leading `{tag}`.
  std::optional<std::string> hot_key{};
};

/// What the leader of a partition knows about its splits.
struct split_report {
  /// Where the size is halved, once it has reached `split_limits::max_mb`.
  split_advice advice;
  /// Of the rows that the pending split has scanned.
  uint64_t bytes = 0;
  /// The copy is complete, but a pin delays the last step.
  bool awaits_pins = false;
  /// The partition is small and idle.
  bool advises_merge = false;
  /// The partition's size; 0 unless it was measured for automatic splits.
  uint64_t measured_bytes = 0;
  /// Transactions that hold locks delay the freeze of a split or merge.
  bool awaits_locks = false;
  /// The time that the leader spends on clients' requests, in microseconds per
  /// second, averaged over the last seconds. It is measured in every keyspace,
  /// and is 0 for a second after an election, a split or a merge.
  uint32_t cost_us = 0;
  sustained_load load{};
  /// Of the stale reads that this replica serves. A follower reports only this.
  sustained_load stale_load{};
};

} // namespace covey::core
