// Admission of requests whose clients expect to wait rather than be refused.

#pragma once

#include "covey/core/base/flat_table.hpp"
#include "covey/core/base/ring_queue.hpp"
#include "covey/core/flow/answer_forecast.hpp"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>

namespace covey::core {

/// First in, first out, within a window of requests and bytes. Requests for one
/// key form a lane, which gets a limited share of the window so that a hot key
/// cannot starve the others. The caller bounds the number of requests it adds.
class request_queue {
public:
  static constexpr size_t max_per_lane = 128;

  /// One request may always be in flight, whatever its size.
  struct window {
    size_t requests = 0;
    uint64_t bytes = 0;
  };

  /// `bytes` is empty for a read, which is assumed to resemble recent reads.
  void add(uint64_t id, uint64_t lane, std::optional<uint64_t> bytes);
  /// A request to send now. It is in flight until `retry` or `remove`.
  std::optional<uint64_t> next(const window& room, uint64_t now_ms);
  /// Schedules a refused request again after a backoff. Returns false, and does
  /// nothing, if that would be after `deadline_ms`.
  bool retry(uint64_t id, uint64_t now_ms, uint64_t deadline_ms);
  /// The request must be in flight.
  void remove(uint64_t id);
  void observe_read(uint64_t bytes) {
    average_.observed(bytes);
  }
  bool has_retries() const {
    return !retries_.empty();
  }

private:
  struct request {
    uint64_t lane = 0;
    std::optional<uint64_t> bytes;
    uint32_t refusals = 0;
  };
  struct lane_state {
    /// Ready, in flight, or waiting for a retry.
    size_t active = 0;
    std::list<uint64_t> waiting;
  };

  void leave_window(const request& x);

  flat_table<request> requests_;
  flat_table<lane_state> lanes_;
  ring_queue<uint64_t> ready_;
  /// Request ids by the time they are due.
  std::multimap<uint64_t, uint64_t> retries_;
  size_t in_flight_ = 0;
  size_t reads_in_flight_ = 0;
  uint64_t bytes_in_flight_ = 0;
  answer_average average_;
};

} // namespace covey::core
