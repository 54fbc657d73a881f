// Observes a table over time for the compaction policy.

#pragma once

#include "covey/storage/runs/table_view.hpp"

#include <atomic>
#include <chrono>
#include <memory>

namespace covey::storage {

/// Used by one thread, except for `garbage_bytes`.
class table_watch {
public:
  using clock = std::chrono::steady_clock;

  /// Estimates the garbage again if the view has changed.
  core::runs::table_condition observe(const table_view& view,
                                      clock::time_point now);
  /// Limits early flushes to one every few seconds.
  bool may_flush_early(clock::time_point now) const;

  /// Limits failing merges to a fifth of the time.
  void merge_failed(clock::time_point began, clock::time_point now) {
    next_merge_ = now + 4 * (now - began);
  }
  bool may_merge(clock::time_point now) const {
    return now >= next_merge_;
  }

  /// The same for rewrites.
  void rewrite_failed(clock::time_point began, clock::time_point now) {
    next_rewrite_ = now + 4 * (now - began);
  }
  bool may_rewrite(clock::time_point now) const {
    return now >= next_rewrite_;
  }

  uint64_t garbage_bytes() const {
    return garbage_bytes_;
  }

  /// Where the search for a segment to rewrite continues.
  uint64_t rewrite_cursor = 0;
  /// What the planned rewrite needs; zero without one. Read by any thread.
  std::atomic<uint64_t> rewrite_space{0};

private:
  std::weak_ptr<const run_set> runs_;
  std::weak_ptr<const memtable> active_;
  uint64_t commits_ = 0;
  clock::time_point active_since_{};
  clock::time_point last_write_{};
  clock::time_point next_merge_{};
  clock::time_point next_rewrite_{};
  core::runs::garbage_estimate garbage_;
  std::atomic<uint64_t> garbage_bytes_{0};
};

} // namespace covey::storage
