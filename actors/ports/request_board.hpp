// The requests of one worker of a port, and the commands waiting for them.

#pragma once

#include "covey/actors/ports/request_traces.hpp"
#include "covey/core/base/slot_pool.hpp"
#include "covey/core/flow/request_queue.hpp"
#include "covey/messages/request_gate.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

namespace covey {

using answer_to = std::function<void(client_answer&)>;

/// Turns overload into back-pressure: requests wait until the node has room,
/// and those it refuses without executing them are retried.
class request_board {
public:
  /// `traces` outlives the board.
  request_board(std::shared_ptr<request_gate> gate, request_traces& traces)
    : gate_(std::move(gate)), traces_(traces) {}
  /// Releases the reservations of the requests in flight.
  ~request_board();
  request_board(const request_board&) = delete;
  request_board& operator=(const request_board&) = delete;

  request_gate& gate() {
    return *gate_;
  }
  void add(client_op&& op, answer_to&& done, uint64_t now_us);
  /// Passes the requests that fit to the gate. Fails those that are invalid or
  /// have waited too long.
  void submit(const core::request_queue::window& room, uint64_t now_us);
  /// Returns true if that was little work: a small plain read, or a put.
  bool answer(client_answer& a, uint64_t now_us);
  /// Reports the outcome of requests in flight for over `max_us` as unknown.
  void expire(uint64_t max_us, uint64_t now_us);
  /// If so, `submit` must be called again soon, even without a response.
  bool has_retries() const {
    return queue_.has_retries();
  }

private:
  /// Its `id` is that of the request.
  struct row : core::pool_slot, core::request_queue::request {
    std::optional<client_op> op;
    answer_to done;
    uint64_t trace = 0;
    /// Nothing is sent after this, unless the request is held.
    uint64_t deadline_us = 0;
    bool is_in_flight = false;
    request_reservation held;
  };

  /// The time after which the request is not sent.
  uint64_t give_up_us(const row& x) const;
  /// Completes the request, unless it can be retried.
  void conclude(row& x, client_answer& a, uint64_t now_us);

  std::shared_ptr<request_gate> gate_;
  request_traces& traces_;
  core::slot_pool<row> rows_;
  core::request_queue queue_;
};

} // namespace covey
