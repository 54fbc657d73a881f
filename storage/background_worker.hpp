// A thread that does upkeep in steps.

#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace covey::storage {

class background_worker {
public:
  background_worker() = default;
  ~background_worker() {
    stop();
  }
  background_worker(const background_worker&) = delete;
  background_worker& operator=(const background_worker&) = delete;

  /// Calls `step` until it returns false, and again after `wake` or a second.
  /// `name` shows in `top` and has at most 15 characters.
  void start(const char* name, std::function<bool()> step);
  void wake();
  /// Waits for the current step, which should watch `stopping`.
  void stop();
  const std::atomic<bool>& stopping() const {
    return stopping_;
  }

private:
  std::mutex mutex_;
  std::condition_variable wakeup_;
  bool woken_ = false;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

} // namespace covey::storage
