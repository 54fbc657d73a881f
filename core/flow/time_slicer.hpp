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

  using clock = std::function<uint64_t()>;

  /// `yield` must arrange for `next_slice` to be called in a later iteration of
  /// the event loop. `recent_us` dates the start of a task. It may be cheaper
  /// than `now_us`, but must not be older than the last result of `now_us`.
  time_slicer(const clock& now_us, std::function<void()> yield,
              const clock& recent_us = {})
    : now_us_(now_us), recent_us_(recent_us ? recent_us : now_us),
      yield_(std::move(yield)), estimates_(recent_us != nullptr) {}

  bool has_time() const {
    return used_us_ + (running_ ? now_us_() - started_us_ : 0) < slice_us;
  }
  /// The same after a step of a task. Of the steps that take only about a
  /// microsecond, few read the clock.
  bool has_time_after(bool is_short_step) {
    if (is_short_step && ++short_steps_ < steps_per_reading)
      return true;
    short_steps_ = 0;
    return has_time();
  }
  /// The current step of a task may take long, even if it was to be short.
  void note_long_step() {
    if (running_)
      short_steps_ = steps_per_reading;
  }

  /// May be called from within a task.
  template <class Task>
  void run(Task task) {
    if (!has_time()) {
      waiting_.emplace_back(std::move(task));
    } else if (running_) {
      task();
      // The outer task may go on with anything.
      short_steps_ = 0;
    } else {
      measure(task);
    }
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
  static constexpr uint32_t steps_per_reading = 32;

  template <class Task>
  void measure(Task& task) {
    running_ = true;
    started_us_ = recent_us_();
    task();
    // Short steps since the last reading count as a microsecond each.
    auto ended_short = short_steps_ > 0 && short_steps_ < steps_per_reading;
    auto ended_us
      = estimates_ && ended_short ? recent_us_() + short_steps_ : now_us_();
    used_us_ += ended_us - started_us_;
    short_steps_ = 0;
    running_ = false;
    if (!has_time())
      yield_();
  }

  clock now_us_;
  clock recent_us_;
  std::function<void()> yield_;
  /// `recent_us_` is cheaper than `now_us_`.
  bool estimates_;
  std::deque<std::function<void()>> waiting_;
  uint64_t used_us_ = 0;
  uint64_t started_us_ = 0;
  uint32_t short_steps_ = 0;
  bool running_ = false;
};

} // namespace covey::core
