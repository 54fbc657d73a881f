// Tasks that run in order, while a condition holds.

#pragma once

#include "covey/core/flow/time_slicer.hpp"

#include <deque>
#include <functional>
#include <utility>

namespace covey::core {

/// The callers limit the number of tasks.
class gated_queue {
public:
  explicit gated_queue(std::function<bool()> is_open)
    : is_open_(std::move(is_open)) {}

  /// Runs `task` now if the gate is open and no other task is waiting.
  template <class Task>
  void run(Task task) {
    if (waiting_.empty() && is_open_())
      task();
    else
      waiting_.emplace_back(std::move(task));
  }

  /// Runs waiting tasks for one time slice. Returns false if there was nothing
  /// to do.
  bool resume(time_slicer& slicer) {
    if (waiting_.empty() || !is_open_() || std::exchange(is_resuming_, true))
      return false;
    slicer.run([this, &slicer] {
      for (auto has_time = true; has_time && !waiting_.empty() && is_open_();
           has_time = slicer.has_time()) {
        auto task = std::move(waiting_.front());
        waiting_.pop_front();
        task();
      }
      is_resuming_ = false;
    });
    return true;
  }

private:
  std::function<bool()> is_open_;
  std::deque<std::function<void()>> waiting_;
  bool is_resuming_ = false;
};

} // namespace covey::core
