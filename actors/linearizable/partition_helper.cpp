#include "covey/actors/linearizable/partition_helper.hpp"

#include <caf/send.hpp>

#include <algorithm>

namespace covey {

namespace {

void stop_helper(const partition_helper_actor& helper) {
  if (helper)
    caf::anon_send_exit(helper, caf::exit_reason::kill);
}

} // namespace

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

helper_pool::~helper_pool() {
  stop_helper(upkeeper_);
  for (const auto& x : idle_)
    stop_helper(x.helper);
  for (const auto& x : busy_)
    stop_helper(x);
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
    result.helper = busy_.emplace_back(std::move(idle_.back().helper));
    idle_.pop_back();
  } else if (busy_.size() < max_helpers) {
    result.helper = busy_.emplace_back(start_());
  } else {
    return std::nullopt;
  }
  result.job = std::move(waiting_.front());
  waiting_.pop_front();
  return result;
}

void helper_pool::release(const partition_helper_actor& helper,
                          uint64_t now_ms) {
  if (helper == upkeeper_)
    return;
  busy_.erase(std::remove(busy_.begin(), busy_.end(), helper), busy_.end());
  idle_.push_back({helper, now_ms});
}

void helper_pool::stop_idle(uint64_t now_ms) {
  while (idle_.size() > 1 && idle_.front().since_ms + max_idle_ms <= now_ms) {
    stop_helper(idle_.front().helper);
    idle_.pop_front();
  }
}

} // namespace covey
