// Retries for bulk operations, which must outlast the restart of a node.

#pragma once

#include "covey/client.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/connection/retry_pause.hpp"
#include "covey/messages/error_code.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <thread>

namespace covey::client {

/// The deadline of one request, and the growing pauses between its attempts.
class retry_schedule {
public:
  using clock = std::chrono::steady_clock;
  using duration = std::chrono::milliseconds;

  explicit retry_schedule(duration limit = std::chrono::minutes{1})
    : deadline_(clock::now() + limit) {}

  duration time_left() const {
    return std::chrono::duration_cast<duration>(deadline_ - clock::now());
  }
  /// After progress: moves the deadline, and keeps the length of the pauses.
  void extend(duration limit) {
    deadline_ = clock::now() + limit;
  }
  /// For a caller that cannot sleep. Nothing if the deadline comes first.
  std::optional<clock::time_point> next_attempt() {
    auto due = clock::now() + next_pause();
    return due < deadline_ ? std::optional{due} : std::nullopt;
  }
  /// Sleeps before the next attempt. Returns false if there must be none.
  bool pause(const std::function<bool()>& is_stopped = was_interrupted) {
    if (is_stopped() || clock::now() >= deadline_)
      return false;
    std::this_thread::sleep_for(next_pause());
    return true;
  }

private:
  duration next_pause() {
    thread_local std::mt19937_64 rng{std::random_device{}()};
    return retry_pause(attempts_++, duration{10}, duration{1000}, rng);
  }

  clock::time_point deadline_;
  uint32_t attempts_ = 0;
};

/// Raises the timeout to at least 30 s. A new keyspace takes a moment to be
/// known everywhere, and nodes may be restarted.
inline request_options with_long_timeout(request_options how) {
  how.timeout = std::max(how.timeout, std::chrono::milliseconds{30'000});
  return how;
}

inline bool is_transient(errc code) {
  return asks_to_back_off(code) || code == errc::unavailable
         || code == errc::timed_out || code == errc::connection_lost
         || code == errc::shutting_down || code == errc::deadline_expired
         || code == errc::behind;
}

/// Retries `request` for up to a minute while `may_retry` accepts the `code` of
/// its result, and returns the last result.
template <class Request>
auto with_retries(Request request, bool (*may_retry)(errc) = is_transient,
                  const std::function<bool()>& is_stopped = was_interrupted) {
  for (retry_schedule retries;;)
    if (auto result = request();
        !may_retry(result.code) || !retries.pause(is_stopped))
      return result;
}

} // namespace covey::client
