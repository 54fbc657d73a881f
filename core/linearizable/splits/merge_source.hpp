// The part that the leader of the source has in a merge.

#pragma once

#include "covey/core/linearizable/retry_memory.hpp"
#include "covey/core/linearizable/splits/owned_range.hpp"

namespace covey::core {

/// Freezes a small partition and returns it as one chunk, and finds out whether
/// it is small and idle enough to merge by itself. It lasts for one term.
class merge_source {
public:
  static constexpr size_t max_bytes = 4 << 20;
  static constexpr size_t max_rows = 20'000;
  static constexpr size_t max_requests = 100'000;

  /// The references outlive this object.
  merge_source(leader_rows& rows, owned_range& range, retry_memory& retries,
               uint64_t idle_ms)
    : rows_(rows), range_(range), retries_(retries), idle_ms_(idle_ms) {}

  /// A frozen source returns its rows again, under any leader.
  split_chunk export_all(const export_request& x,
                         const execution_context& context);

  /// Called for each batch and each round of chores. `now_ms` is monotonic.
  void follow(const execution_context& context, uint64_t now_ms);
  void note_load(uint64_t commands, uint64_t elapsed_us) {
    commands_ += commands;
    busy_us_ += elapsed_us;
  }
  /// `follow` must forget a merge that has ended.
  bool is_behind(const split_settings& settings) const {
    return awaits_locks() && locked_merge_ != settings.split;
  }
  bool awaits_locks() const {
    return locked_merge_ != 0;
  }
  /// `follow` must be called, although no batch has come.
  bool is_due(uint64_t now_ms) const {
    return watched_since_ms_ && now_ms >= *watched_since_ms_ + idle_ms_;
  }
  bool advises_merge() const {
    return advises_merge_;
  }

private:
  /// Each head is followed by its elements, and the request IDs come last.
  /// Nothing if they exceed `bytes`, `max_rows` or `max_requests`.
  std::optional<std::string> pack(const split_settings& settings, size_t bytes);

  leader_rows& rows_;
  owned_range& range_;
  retry_memory& retries_;
  uint64_t idle_ms_;
  std::optional<uint64_t> watched_since_ms_;
  uint64_t commands_ = 0;
  uint64_t busy_us_ = 0;
  /// The era of the merge that waits for transactions, or 0.
  uint64_t locked_merge_ = 0;
  bool advises_merge_ = false;
};

} // namespace covey::core
