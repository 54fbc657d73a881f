#include "covey/actors/linearizable/partition_helper.hpp"

namespace covey {

partition_helper_actor::behavior_type partition_helper(
  partition_helper_actor::stateful_pointer<partition_helper_state> self,
  storage::engine* engine, const node_context_ptr& node) {
  self->state.session = engine->open_partition_session();
  return {[self, node](partition_job& job) {
    std::optional<timed_disk_job> timed;
    if (!job.is_upkeep && !job.is_long)
      timed.emplace(node->disk.reads, self->clock());
    job.run(*self->state.session);
    return job.id;
  }};
}

void helper_pool::add(partition_job x) {
  if (x.is_upkeep)
    waiting_.push_front(std::move(x));
  else
    waiting_.push_back(std::move(x));
}

std::optional<helper_pool::assignment> helper_pool::next() {
  if (waiting_.empty())
    return std::nullopt;
  assignment result;
  if (waiting_.front().is_upkeep) {
    if (!upkeeper_)
      upkeeper_ = start_();
    result.helper = upkeeper_;
  } else if (!idle_.empty()) {
    result.helper = std::move(idle_.back());
    idle_.pop_back();
  } else if (started_ < max_helpers) {
    ++started_;
    result.helper = start_();
  } else {
    return std::nullopt;
  }
  result.job = std::move(waiting_.front());
  waiting_.pop_front();
  return result;
}

void helper_pool::release(const partition_helper_actor& helper) {
  if (helper != upkeeper_)
    idle_.push_back(helper);
}

} // namespace covey
