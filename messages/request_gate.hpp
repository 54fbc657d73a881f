// How the protocol ports of a worker pass requests to the executors.

#pragma once

#include "covey/messages/client_operations.hpp"

#include <caf/fwd.hpp>

#include <string>
#include <string_view>

namespace covey {

/// The capacity that one admitted request holds.
struct request_reservation {
  client_verb verb = client_verb::put;
  /// The request may have waited for a long operation past its deadline.
  bool is_patient = false;
  /// A wait for a change feed is idle and returns no data, so it counts toward
  /// no limit or statistic of the other requests.
  bool is_wait = false;
  /// The page size of a scan, otherwise 0.
  uint32_t page_bytes = 0;
  size_t bytes = 0;
  uint64_t admitted_us = 0;
  uint64_t deadline_us = 0;
  /// The part of the time until the deadline that is only for a stall.
  uint64_t stall_allowance_us = 0;
};

/// The admission control of a worker's gateway. Ports call it instead of
/// sending the gateway a message, and only on that worker's thread.
class request_gate {
public:
  virtual ~request_gate() = default;

  /// Queues a copy of `op` for its executor and sets `held`, or else returns
  /// the error and may set `text`.
  virtual errc submit(const client_op& op, request_reservation& held,
                      std::string& text)
    = 0;
  /// The response to a request that `submit` has not queued.
  virtual client_answer answer_refused(const client_op&, errc code,
                                       std::string text) const {
    return error_response(code, std::move(text));
  }
  /// Whether `op` waits out a stall, given the policy of its keyspace.
  virtual bool is_held(const client_op&) const {
    return false;
  }
  /// Sends the queued requests. `port` receives their `client_answers`. Call it
  /// in the same handler as `submit`, and after each batch of `finish` calls.
  virtual void send(const caf::actor& port) = 0;
  /// Releases a reservation. A read that is too late becomes an error.
  virtual void finish(const request_reservation& held, client_answer& response,
                      uint64_t now_us)
    = 0;
};

} // namespace covey
