// Work of the admin actor that waits for a condition, up to a deadline.

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

namespace covey {

class deferred_actions {
public:
  /// `action` runs once `is_ready` returns true, or at the deadline.
  void add(uint64_t deadline_us, std::function<bool()> is_ready,
           std::function<void()> action) {
    waiting_.push_back({deadline_us, std::move(is_ready), std::move(action)});
  }
  /// An action may add others.
  void run_due(uint64_t now_us) {
    for (auto& x : std::exchange(waiting_, {}))
      if (now_us >= x.deadline_us || x.is_ready())
        x.action();
      else
        waiting_.push_back(std::move(x));
  }
  size_t size() const {
    return waiting_.size();
  }

private:
  struct entry {
    uint64_t deadline_us = 0;
    std::function<bool()> is_ready;
    std::function<void()> action;
  };

  std::vector<entry> waiting_;
};

} // namespace covey
