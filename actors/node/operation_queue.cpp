#include "covey/actors/node/operation_queue.hpp"

#include <algorithm>
#include <utility>

namespace covey {

operation_queue::place::place(std::shared_ptr<operation_queue> queue,
                              size_t max_running)
  : queue_(std::move(queue)), max_running_(max_running) {
  queue_->places_.lock()->push_back(this);
}

operation_queue::place::~place() {
  queue_->places_.lock()->remove(this);
}

bool operation_queue::place::is_admitted() const {
  auto all = queue_->places_.lock();
  auto ahead
    = std::distance(all->begin(), std::find(all->begin(), all->end(), this));
  return static_cast<size_t>(ahead) < max_running_;
}

} // namespace covey
