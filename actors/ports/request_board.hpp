// Requests of a protocol front end to the gateway, and the commands waiting for
// them.

#pragma once

#include "covey/core/flow/request_queue.hpp"
#include "covey/messages/client_operations.hpp"
#include "covey/messages/request_table.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace covey {

using answer_to = std::function<void(client_answer&)>;

/// Turns overload into back-pressure: requests wait until the node has room,
/// and those it refuses without executing them are retried.
class request_board {
public:
  void add(client_op&& op, answer_to done, uint64_t now_ms);
  /// The requests to send now. Fails those that have waited too long.
  std::vector<client_op> take_ops(const core::request_queue::window& room,
                                  uint64_t now_ms);
  void answer(client_answer&& a, uint64_t now_ms);
  /// Reports the outcome of requests sent before that time as unknown.
  void expire(uint64_t sent_before_ms);
  /// If so, `take_ops` must be called again soon, even without a response.
  bool has_retries() const {
    return queue_.has_retries();
  }

private:
  struct row {
    client_op op;
    answer_to done;
    /// Nothing is sent after this.
    uint64_t deadline_ms = 0;
    /// Set while it is in flight.
    std::optional<uint64_t> sent_ms;
  };

  void complete(client_answer& a);

  /// The ID of a request is its packed ticket.
  request_table<row> rows_;
  core::request_queue queue_;
};

} // namespace covey
