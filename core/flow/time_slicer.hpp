// Cooperative scheduling of client work on a shared event loop.

#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <utility>

namespace covey::core {

/// Runs tasks immediately until they have used up a time slice. Further tasks
/// wait, in order, until the event loop has done its other work. A long task
/// checks `has_time` and submits its remainder as a new task.
class time_slicer {
public:
  static constexpr uint64_t slice_us = 2'000;

  /// `yield` must arrange for `next_slice` to be called in a later iteration of
  /// the event loop.
  time_slicer(std::function<uint64_t()> now_us, std::function<void()> yield)
    : now_us_(std::move(now_us)), yield_(std::move(yield)) {}

  bool has_time() const {
    return used_us_ + (running_ ? now_us_() - started_us_ : 0) < slice_us;
  }

  /// May be called from within a task.
  template <class Task>
  void run(Task task) {
    if (!has_time())
      waiting_.emplace_back(std::move(task));
    else if (running_)
      task();
    else
      measure(task);
  }

  void next_slice() {
    used_us_ = 0;
    while (!waiting_.empty() && has_time()) {
      auto task = std::move(waiting_.front());
      waiting_.pop_front();
      measure(task);
    }
  }

private:
  template <class Task>
  void measure(Task& task) {
    running_ = true;
    started_us_ = now_us_();
    task();
    used_us_ += now_us_() - started_us_;
    running_ = false;
    if (!has_time())
      yield_();
  }

  std::function<uint64_t()> now_us_;
  std::function<void()> yield_;
  std::deque<std::function<void()>> waiting_;
  uint64_t used_us_ = 0;
  uint64_t started_us_ = 0;
  bool running_ = false;
};

} // namespace covey::core
