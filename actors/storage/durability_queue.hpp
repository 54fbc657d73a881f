// Responses that wait for a flush.

#pragma once

#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_request.hpp"
#include "covey/core/base/flat_table.hpp"
#include "covey/core/base/ring_queue.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

namespace covey {

/// Tracks which commits are on disk, and releases a response once the commit
/// that it depends on is. Sequence numbers come from shard_transaction.
class durability_queue {
public:
  /// Asks the flusher to flush all commits up to a sequence number.
  using flush_sender = std::function<void(uint64_t sequence)>;

  static constexpr size_t max_callbacks = 4096;

  /// Commits up to `on_disk` are already durable.
  durability_queue(const shard_context& context, uint64_t on_disk,
                   flush_sender send_flush);

  /// Records that the commit `sequence` wrote `bytes` to a key.
  void written(uint64_t sequence, uint64_t key_hash, size_t bytes) {
    add_write(sequence, key_hash, bytes);
  }
  /// Like `written`, and acknowledges the write once the commit is on disk.
  void acknowledge(uint64_t sequence, const located_op& at, size_t bytes,
                   bool contested);
  /// Requests a flush, unless an earlier request covers `sequence`.
  void request_flush(uint64_t sequence);
  /// Adds a default response for the caller to fill in at once. It is in
  /// `ready` if the key's last commit is on disk, and held until then
  /// otherwise.
  replica_answer& respond(const located_op& at, answer_groups& ready);
  /// Calls `callback` once `sequence` is on disk, which may be immediately.
  /// Sequence numbers must not decrease between calls.
  void after_flush(uint64_t sequence, std::function<void()> callback);
  /// Releases everything that waited for commits up to `sequence`.
  void flushed(uint64_t sequence, answer_groups& ready);

  bool is_flushed(uint64_t sequence) const {
    return sequence <= flushed_;
  }
  uint64_t unflushed_bytes() const {
    return unflushed_bytes_;
  }
  /// When the oldest unfinished flush was requested; 0 if there is none.
  uint64_t oldest_flush_us() const {
    return flushes_.empty() ? 0 : flushes_.front().requested_us;
  }
  /// While true, further callbacks must not hold data.
  bool is_congested() const {
    return callbacks_.size() >= max_callbacks;
  }

private:
  struct held_response {
    uint64_t sequence;
    uint64_t deadline_us;
    replica_asker_actor to;
    replica_answer answer;
  };
  struct held_callback {
    uint64_t sequence;
    std::function<void()> call;
  };
  struct pending_flush {
    uint64_t sequence;
    uint64_t requested_us;
  };
  struct unflushed_write {
    uint64_t sequence = 0;
    uint64_t key_hash = 0;
    size_t bytes = 0;
    /// The acknowledgement, unless `to` is null.
    replica_asker_actor to;
    uint64_t id = 0;
    bool contested = false;
  };

  /// Limits the work that one lookup in `last_commit_` can cause.
  static constexpr size_t max_unindexed = 4096;

  unflushed_write& add_write(uint64_t sequence, uint64_t key_hash,
                             size_t bytes);
  void index_writes();
  void release_writes(uint64_t sequence, answer_groups& ready);
  void release_responses(uint64_t sequence, answer_groups& ready);
  void publish_oldest_flush() const;

  const shard_context& context_;
  flush_sender send_flush_;
  uint64_t requested_ = 0;
  uint64_t flushed_;
  uint64_t unflushed_bytes_ = 0;
  std::deque<pending_flush> flushes_;
  core::ring_queue<unflushed_write> writes_;
  /// The last commit of each key among the first `indexed_` writes, by key
  /// hash. Writes are indexed on demand, because few are read before the flush.
  core::flat_table<uint64_t> last_commit_;
  size_t indexed_ = 0;
  std::vector<held_response> responses_;
  std::deque<held_callback> callbacks_;
};

} // namespace covey
