// The requests on one peer connection that are waiting for a response.

#pragma once

#include "covey/messages/handles.hpp"

#include <cstdint>
#include <deque>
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
    rows_.emplace_back(std::move(x));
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
    for (auto& row : rows_)
      if (row && row->deadline_us < time_us) {
        f(*row);
        row.reset();
      }
    trim();
  }
  template <class Function>
  void take_all(Function f) {
    for (const auto& row : rows_)
      if (row)
        f(*row);
    first_ += rows_.size();
    rows_.clear();
  }
  bool empty() const {
    return rows_.empty();
  }

private:
  void trim() {
    for (; !rows_.empty() && !rows_.front(); ++first_)
      rows_.pop_front();
  }

  std::deque<std::optional<request>> rows_;
  uint64_t first_;
};

} // namespace covey
