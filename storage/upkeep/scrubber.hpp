// Reads all tables and segments, so that damage is found while other replicas
// still have the data (docs/internals/design/storage.md#scrubbing).

#pragma once

#include "covey/storage/upkeep/upkeep_context.hpp"
#include "covey/storage/upkeep/upkeep_record.hpp"

#include <chrono>
#include <deque>
#include <string>

namespace covey::storage {

/// Damage has the same effects as in any other read. For one thread.
class scrubber {
public:
  /// The references outlive the scrubber, which keeps its times in `record`.
  scrubber(const upkeep_context& context, upkeep_record& record)
    : context_(context), record_(record) {}

  /// Reads one chunk if the pace allows it. Returns whether it has.
  bool step(WT_SESSION* session, uint64_t now_s);

private:
  using clock = std::chrono::steady_clock;

  struct source {
    /// Null for a B-tree.
    const run_table* runs = nullptr;
    /// Of the segment or the B-tree.
    uint64_t id = 0;
  };

  void begin_if_due(WT_SESSION* session, uint64_t now_s);
  /// These return the bytes that they have read, and clear `cursor_` at the end
  /// of the source.
  uint64_t read_tree(WT_SESSION* session, table_id table);
  uint64_t read_segment(WT_SESSION* session, const source& x);

  const upkeep_context& context_;
  upkeep_record& record_;
  /// What the running pass has yet to read. Later segments were just written.
  std::deque<source> sources_;
  /// The next key of the first source; empty at its start.
  std::string cursor_;
  uint64_t bytes_per_s_ = 0;
  /// The reads so far have used the pace up to this time.
  clock::time_point paid_until_{};
  clock::time_point next_check_{};
  /// A read of the running pass has failed, other than at a known bad block.
  bool has_failed_ = false;
};

} // namespace covey::storage
