#include "covey/core/linearizable/eviction/recent_writes.hpp"

#include <utility>

namespace covey::core {

void recent_writes::end_operation(uint64_t counter) {
  // Such an operation is a window of its own.
  if (operation_bytes_ >= window_bytes)
    end_window();
  last_counter_ = counter;
  written_bytes_ += std::exchange(operation_bytes_, 0);
  if (written_bytes_ >= window_bytes)
    end_window();
}

void recent_writes::end_window() {
  mark_ = std::exchange(window_start_, last_counter_);
  written_bytes_ = 0;
}

void recent_writes::forget(uint64_t counter) {
  mark_ = window_start_ = last_counter_ = counter;
  written_bytes_ = operation_bytes_ = 0;
}

} // namespace covey::core
