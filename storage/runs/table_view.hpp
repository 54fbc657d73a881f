// An immutable picture of the memtables and runs of one table.

#pragma once

#include "covey/core/runs/compaction_policy.hpp"
#include "covey/storage/runs/memtable.hpp"
#include "covey/storage/runs/segment.hpp"

#include <map>
#include <memory>
#include <vector>

namespace covey::storage {

/// A manifest with its files open. They are not removed while it exists.
struct run_set {
  core::runs::manifest manifest;
  /// By segment id.
  std::map<uint64_t, std::shared_ptr<const segment>> files;

  /// The segment of `run` that may have the key, or nullptr. Reads no file.
  const core::runs::segment_info* candidate(const core::runs::run_info& run,
                                            std::string_view key,
                                            uint64_t key_hash) const;

  /// As `engine::damaged_rows`.
  std::vector<damaged_range> unrepaired_damage() const;
  void mark_damage(const damaged_range& x) const;
  /// How many of the newest runs have no unrepaired damage.
  size_t readable_runs() const;
  /// A damaged segment that can now be rewritten, if there is one.
  std::optional<uint64_t> find_repaired_segment() const;
  /// A segment that dropped ranges hide for the most part, if there is one.
  std::optional<uint64_t> find_dropped_segment() const;
};

struct table_view {
  /// Takes new writes.
  std::shared_ptr<memtable> active;
  /// Being flushed; may be nullptr.
  std::shared_ptr<const memtable> frozen;
  std::shared_ptr<const run_set> runs;

  /// The newest row or deletion marker of the key in the memtables.
  std::optional<packed_row> find_in_memory(std::string_view key,
                                           uint64_t snapshot) const;
  /// False if no memtable or run has the key, even uncommitted. Reads no file.
  bool may_contain(std::string_view key) const;
  /// Tests sampled keys against newer runs' filters. Reads no file.
  core::runs::garbage_estimate estimate_garbage() const;
};

} // namespace covey::storage
