// Writes that wait for the running flush, so that they share one commit.

#pragma once

#include "covey/actors/storage/durability_queue.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace covey {

/// A write that arrives during a flush has to wait for the next one anyway. On
/// a busy shard with a fast disk it is committed when the flush returns, so
/// each flush costs one transaction and one message to each peer.
class write_gatherer {
public:
  using queue = std::vector<replica_ops>;

  static constexpr size_t max_bytes = 256 << 10;

  write_gatherer(const shard_context& context,
                 const durability_queue& durability)
    : context_(context), durability_(durability) {}

  /// Appends `ops` to `out`, except for writes that can wait. Only clients'
  /// reads overtake those; any other operation releases them first.
  void submit(replica_ops ops, queue& out);
  /// Appends the waiting writes to `out`, in order of arrival. False if there
  /// are none.
  bool release(queue& out);
  /// Whether writes are waiting for a flush that takes too long.
  bool is_overdue() const;
  /// Call before `durability` learns that a flush has returned.
  void on_flush();
  /// The delay after which to check `is_overdue`, unless an earlier timer
  /// is still running.
  std::optional<std::chrono::microseconds> start_timer();

private:
  bool accepts(const replica_ops& ops) const;

  const shard_context& context_;
  const durability_queue& durability_;
  queue waiting_;
  size_t writes_ = 0;
  size_t bytes_ = 0;
  uint64_t due_us_ = 0;
  uint64_t timer_us_ = 0;
  bool last_flush_was_slow_ = false;
};

} // namespace covey
