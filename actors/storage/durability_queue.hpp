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
  void written(uint64_t sequence, uint64_t key_hash, size_t bytes);
  /// Requests a flush, unless an earlier request covers `sequence`.
  void request_flush(uint64_t sequence);
  /// Adds `answer` to `ready` if the key's last commit is on disk, and holds it
  /// until then otherwise.
  void respond(uint64_t key_hash, const shard_request& request,
               replica_answer&& answer, answer_groups& ready);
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
    uint64_t sequence;
    uint64_t key_hash;
    size_t bytes;
  };

  void release_responses(uint64_t sequence, answer_groups& ready);
  void publish_oldest_flush() const;

  const shard_context& context_;
  flush_sender send_flush_;
  uint64_t requested_ = 0;
  uint64_t flushed_;
  uint64_t unflushed_bytes_ = 0;
  std::deque<pending_flush> flushes_;
  core::ring_queue<unflushed_write> writes_;
  /// The last unflushed commit of each key, by key hash.
  core::flat_table<uint64_t> last_commit_;
  std::vector<held_response> responses_;
  std::deque<held_callback> callbacks_;
};

} // namespace covey
