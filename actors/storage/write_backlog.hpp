// Writes that did not fit into their transaction.

#pragma once

#include "covey/actors/storage/wait_ledger.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace covey {

/// A small request can rewrite a large record, which shows only when it runs.
/// The writes after a full transaction wait here, in order, for later turns.
class write_backlog {
public:
  explicit write_backlog(const shard_context& context) : context_(context) {}

  bool empty() const {
    return queue_.empty();
  }

  /// Empties `writes` into the end of the queue.
  void append(std::vector<shard_request>& writes, answer_groups& ready);
  /// The oldest writes, for one transaction. Call `put_back` afterwards.
  std::vector<shard_request> take(answer_groups& ready);
  /// `unwritten`: those from `take` that the transaction had no room for.
  void put_back(std::vector<shard_request> unwritten, answer_groups& ready);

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
  const shard_context& context_;
  // Not published; `shards.waiting` includes this queue.
  std::atomic<uint64_t> waits_{0};
  std::atomic<uint64_t> waited_us_{0};
  wait_ledger ledger_{context_, waits_, waited_us_};
  std::deque<waiting_request> queue_;
  /// Follows the number of writes that fit, so that few are put back.
  size_t take_limit_ = 8;
};

} // namespace covey
