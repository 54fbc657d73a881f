// The requests on one peer connection that are waiting for a response.

#pragma once

#include "covey/core/base/ring_queue.hpp"
#include "covey/messages/handles.hpp"

#include <cstdint>
#include <optional>
#include <utility>

namespace covey {

/// Correlation IDs are consecutive, so a lookup is an index.
class outstanding_requests {
public:
  struct request {
    replica_asker_actor from;
    /// As `from` knows it.
    uint64_t id = 0;
    uint64_t deadline_us = 0;
  };

  /// IDs of an earlier object must not match, so `first_id` should be random.
  explicit outstanding_requests(uint64_t first_id) : first_(first_id) {}

  /// Returns the correlation ID.
  uint64_t add(request x) {
    rows_.push_back(std::move(x));
    return first_ + rows_.size() - 1;
  }
  /// Nothing if the ID is unknown, or its request was removed before.
  std::optional<request> take(uint64_t correlation) {
    if (correlation < first_ || correlation - first_ >= rows_.size())
      return std::nullopt;
    auto result = std::exchange(rows_[correlation - first_], std::nullopt);
    trim();
    return result;
  }
  /// Removes each request with a deadline before `time_us`, and calls `f` on
  /// it.
  template <class Function>
  void take_expired(uint64_t time_us, Function f) {
    for (size_t i = 0; i < rows_.size(); ++i)
      if (auto& row = rows_[i]; row && row->deadline_us < time_us) {
        f(*row);
        row.reset();
      }
    trim();
  }
  template <class Function>
  void take_all(Function f) {
    for (; !rows_.empty(); ++first_)
      if (auto row = rows_.pop_front())
        f(*row);
  }
  bool empty() const {
    return rows_.empty();
  }

private:
  void trim() {
    for (; !rows_.empty() && !rows_.front(); ++first_)
      rows_.pop_front();
  }

  core::ring_queue<std::optional<request>, 8 << 10> rows_;
  uint64_t first_;
};

} // namespace covey
