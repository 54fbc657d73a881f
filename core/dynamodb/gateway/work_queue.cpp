#include "covey/core/dynamodb/gateway/work_queue.hpp"

#include <utility>

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_running_steps = 16;

} // namespace

void work_queue::add(uint64_t due_ms, step x) {
  waiting_.emplace(due_ms, std::move(x));
  start_steps();
}

void work_queue::start_steps() {
  if (std::exchange(is_starting_, true))
    return;
  while (running_ < max_running_steps && !waiting_.empty()) {
    ++running_;
    waiting_.extract(waiting_.begin()).mapped()([this] {
      --running_;
      start_steps();
    });
  }
  is_starting_ = false;
}

} // namespace covey::core::dynamodb
