// The records of one shard that await delivery: which to post next, when to
// retry, and which to give up on.

#pragma once

#include "covey/core/dynamodb/client/stream_messages.hpp"
#include "covey/core/dynamodb/trigger/function_reply.hpp"

#include <deque>

namespace covey::core::dynamodb {

struct delivery_limits {
  size_t batch_records = 100;
  /// A record is set aside when it has failed this often in a batch of its own.
  /// 0: never.
  uint32_t attempts = 0;
};

struct event_batch {
  /// The body of the request.
  std::string json;
  std::vector<std::string> sequence_numbers;
};

/// A batch always begins with the oldest undelivered record, so a retry repeats
/// records in their order. A batch that fails is halved until the record at
/// fault is alone, and only failures of that record alone count against it.
class shard_delivery {
public:
  shard_delivery(std::vector<received_record> records, delivery_limits limits)
    : limits_(limits), pending_(std::make_move_iterator(records.begin()),
                                std::make_move_iterator(records.end())) {}

  /// Of the last record that was delivered or dropped. Empty if there is none.
  const std::string& handled_sequence() const {
    return handled_sequence_;
  }
  bool empty() const {
    return pending_.empty();
  }
  // All below require a record.
  const received_record& oldest() const {
    return pending_.front();
  }
  event_batch next_batch() const;
  /// Takes the outcome of `next_batch`, which had `size` records. Returns the
  /// pause before the next batch, in milliseconds.
  uint64_t settle(size_t size, const batch_outcome& outcome);

  /// Whether the caller must store `oldest` elsewhere, and then `drop_oldest`.
  bool has_given_up() const {
    return limits_.attempts != 0 && attempts_ >= limits_.attempts;
  }
  /// The failures of `oldest` in a batch of its own.
  uint32_t attempts() const {
    return attempts_;
  }
  void drop_oldest() {
    drop(1);
  }

private:
  void drop(size_t count);

  delivery_limits limits_;
  std::deque<received_record> pending_;
  std::string handled_sequence_;
  /// So many records at the front include one that has failed. 0: none has.
  size_t suspects_ = 0;
  uint32_t attempts_ = 0;
  /// Consecutive requests that have not reached the function.
  uint32_t outages_ = 0;
};

} // namespace covey::core::dynamodb
