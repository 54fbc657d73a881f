// The operations that a shard has accepted for its next batch.

#pragma once

#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_request.hpp"

#include <cstddef>
#include <deque>
#include <string>
#include <utility>
#include <vector>

namespace covey {

/// Locates each operation once, and leaves it in the message that brought it.
/// Every `located_op` is valid until `release`, and the view must not change
/// before then.
class arrivals {
public:
  explicit arrivals(const shard_context& context) : context_(context) {}

  void add(replica_ops&& ops);
  /// Keeps a request whose wait in another queue has ended, and locates it.
  located_op keep(shard_request&& request);

  bool has_writes() const {
    return !writes_.empty();
  }
  bool has_reads() const {
    return !reads_.empty();
  }
  bool is_full() const {
    return size_ >= context_.config.max_batch;
  }
  /// Whether the writes may be left for a later batch. Not if they are many, or
  /// if an operation needs them to run first.
  bool writes_can_wait() const {
    return !is_urgent_ && !is_full()
           && write_bytes_ < context_.config.max_flush_wait_bytes;
  }
  /// Ends the wait of the writes that are here.
  void hurry() {
    is_urgent_ = has_writes();
  }

  std::vector<located_op> take_writes();
  /// Reads and scans.
  std::vector<located_op> take_reads() {
    return std::exchange(reads_, {});
  }
  /// Frees all operations, unless some have not been taken.
  void release();

private:
  struct message {
    replica_ops ops;
    /// The storage keys of all operations.
    std::vector<char> keys;
  };
  struct kept_request {
    shard_request request;
    std::string key;
  };

  const shard_context& context_;
  // A deque does not move its elements.
  std::deque<message> messages_;
  std::deque<kept_request> kept_;
  /// The operations in both, including those that have been taken.
  size_t size_ = 0;
  std::vector<located_op> writes_;
  std::vector<located_op> reads_;
  /// Of `writes_`.
  key_sketch write_keys_;
  size_t write_bytes_ = 0;
  bool is_urgent_ = false;
};

} // namespace covey
