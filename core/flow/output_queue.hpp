// The unsent replies and pub/sub messages of one connection, in order.

#pragma once

#include "covey/core/flow/answer_budget.hpp"
#include "covey/core/flow/byte_queue.hpp"

#include <deque>

namespace covey::core {

/// Stored once for all subscribers that have yet to receive it.
struct shared_message {
  std::string bytes;
  answer_charge charge;
};

using shared_message_ptr = std::shared_ptr<const shared_message>;

/// Messages are copied only when the socket has room for them. Until then they
/// form a backlog, together with any later replies.
class output_queue {
public:
  /// The backlog's own memory is added to `charge`.
  explicit output_queue(answer_charge charge) : charge_(std::move(charge)) {}

  void append(std::string_view reply);
  /// Appends the reply that `write(std::string&)` appends to its argument.
  template <class Write>
  void append_with(Write write) {
    if (backlog_.empty())
      return ready_.append_with(write);
    std::string reply;
    write(reply);
    append(reply);
  }
  void append(shared_message_ptr message);
  /// Makes up to `max_bytes` of the backlog ready.
  void prepare(size_t max_bytes);
  /// Valid until the next change.
  std::string_view ready() const {
    return ready_.view();
  }
  /// Drops the first `n` bytes of `ready`.
  void consume(size_t n) {
    ready_.consume(n);
  }
  void clear();

  size_t backlog() const {
    return backlog_bytes_;
  }
  size_t size() const {
    return ready_.size() + backlog_bytes_;
  }

private:
  byte_queue ready_;
  std::deque<shared_message_ptr> backlog_;
  /// How much of the first message has been made ready.
  size_t offset_ = 0;
  size_t backlog_bytes_ = 0;
  answer_charge charge_;
};

} // namespace covey::core
