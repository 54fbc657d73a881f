// Detects a blocked event loop from other threads.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace covey::runtime {

/// Thread-safe. It has no thread of its own: each check posts a probe to every
/// loop unless one is pending, so callers have to check regularly.
class loop_monitor {
public:
  /// Has an event loop run a function.
  using poster = std::function<void(std::function<void()>)>;

  /// A loop that leaves a probe waiting for this long is blocked.
  static constexpr uint64_t timeout_ms = 3'000;

  void attach(std::vector<poster> loops) {
    std::lock_guard<std::mutex> guard{mutex_};
    loops_ = std::move(loops);
  }
  void detach() {
    attach({});
  }

  /// Whether any loop is blocked. False while none is attached: start-up and
  /// shutdown may take long.
  bool is_blocked(uint64_t now_ms) {
    std::lock_guard<std::mutex> guard{mutex_};
    if (loops_.empty())
      return false;
    if (*pending_ != 0)
      return now_ms >= posted_ms_ + timeout_ms;
    posted_ms_ = now_ms;
    *pending_ = loops_.size();
    for (const auto& post : loops_)
      post([pending = pending_] {
        --*pending;
      });
    return false;
  }

private:
  std::mutex mutex_;
  std::vector<poster> loops_;
  std::shared_ptr<std::atomic<size_t>> pending_
    = std::make_shared<std::atomic<size_t>>(0);
  uint64_t posted_ms_ = 0;
};

} // namespace covey::runtime
