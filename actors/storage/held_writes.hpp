// Writes that wait for compaction.

#pragma once

#include "covey/actors/storage/wait_ledger.hpp"
#include "covey/core/flow/write_pacer.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

namespace covey {

/// Holds writes, in order of arrival, to the pace that the engine asks for.
class held_writes {
public:
  explicit held_writes(const shard_context& context);

  /// Call before each transaction.
  void set_pace(storage::write_pace pace, bool disk_full) {
    pacer_.set_limit(pace.bytes_per_second, pace.stopped, disk_full);
  }
  bool stopped() const {
    return pacer_.stopped();
  }
  bool empty() const {
    return queue_.empty();
  }

  /// False if the write may run now. Otherwise takes or rejects it.
  bool hold(const replica_asker_actor& from, replica_op& op,
            answer_groups& ready) {
    return (!queue_.empty() || pacer_.is_limited())
           && hold_if_too_fast(from, op, ready);
  }
  /// Takes back writes that were released but cannot run because of a stop.
  /// They keep their order, ahead of all others.
  void hold_again(std::vector<shard_request> writes, answer_groups& ready);
  /// The oldest write, if it may run now.
  std::optional<shard_request> release(answer_groups& ready);

  /// Whether the sweeper or the slot remover may write now.
  bool admits_background();
  void charge_background(size_t rows, size_t bytes) {
    pacer_.charge(rows, bytes);
  }

  /// Rejects the writes that can no longer run.
  void prune(answer_groups& ready) {
    ledger_.prune(queue_, ready);
  }
  /// Rejects all writes.
  void close(answer_groups& ready) {
    ledger_.close();
    prune(ready);
  }

private:
  bool hold_if_too_fast(const replica_asker_actor& from, replica_op& op,
                        answer_groups& ready);

  const shard_context& context_;
  wait_ledger ledger_;
  core::write_pacer pacer_;
  std::deque<waiting_request> queue_;
};

} // namespace covey
