// Waiting that an interrupt ends.

#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

namespace covey::client {

/// Returns false after an interrupt, and true once `wakes` is true or the time
/// has passed.
bool sleep_unless_interrupted(uint64_t ms,
                              const std::function<bool()>& wakes = {});

/// Paces a loop that checks something until it is done:
///
///     for (poll_schedule polls{period}; polls.next();)
///       if (is_done())
///         break;
class poll_schedule {
public:
  using clock = std::chrono::steady_clock;

  /// Without a limit, only an interrupt ends the polls.
  explicit poll_schedule(std::chrono::milliseconds period) : period_(period) {}
  poll_schedule(std::chrono::milliseconds period,
                std::chrono::milliseconds limit)
    : period_(period), deadline_(clock::now() + limit) {}

  /// Whether to poll. The first call returns at once, also with a limit of
  /// zero, and the others after the period. False after an interrupt, and if
  /// the limit had passed when the previous poll ended.
  bool next();
  /// The limit has passed, so no poll will follow the current one.
  bool has_expired() const {
    return deadline_ && clock::now() >= *deadline_;
  }

private:
  std::chrono::milliseconds period_;
  std::optional<clock::time_point> deadline_;
  bool has_begun_ = false;
};

} // namespace covey::client
