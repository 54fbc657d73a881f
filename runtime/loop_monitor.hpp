// Detects a blocked event loop from other threads.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

namespace covey::runtime {

/// Thread-safe. It has no thread of its own: each check posts a probe to the
/// loop unless one is pending, so callers have to check regularly.
class loop_monitor {
public:
  /// Has the event loop run a function.
  using poster = std::function<void(std::function<void()>)>;

  /// A loop that leaves a probe waiting for this long is blocked.
  static constexpr uint64_t timeout_ms = 3'000;

  void attach(poster post) {
    std::lock_guard<std::mutex> guard{mutex_};
    post_ = std::move(post);
  }
  void detach() {
    attach(nullptr);
  }

  /// False while no loop is attached: start-up and shutdown may take long.
  bool is_blocked(uint64_t now_ms) {
    std::lock_guard<std::mutex> guard{mutex_};
    if (!post_)
      return false;
    if (pending_->exchange(true))
      return now_ms >= posted_ms_ + timeout_ms;
    posted_ms_ = now_ms;
    post_([pending = pending_] {
      *pending = false;
    });
    return false;
  }

private:
  std::mutex mutex_;
  poster post_;
  std::shared_ptr<std::atomic<bool>> pending_
    = std::make_shared<std::atomic<bool>>(false);
  uint64_t posted_ms_ = 0;
};

} // namespace covey::runtime
