#include "covey/core/redis/wait_queues.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

void wait_queues::link(waiter_id id) {
  auto& x = waiters_.at(id);
  std::sort(x.keys.begin(), x.keys.end());
  x.keys.erase(std::unique(x.keys.begin(), x.keys.end()), x.keys.end());
  for (const auto& key : x.keys)
    queues_[key][x.queue].insert(id);
}

void wait_queues::unlink(waiter_id id) {
  const auto& x = waiters_.at(id);
  for (const auto& key : x.keys) {
    auto& named = queues_.at(key);
    auto& queue = named.at(x.queue);
    queue.erase(id);
    if (queue.empty())
      named.erase(x.queue);
    if (named.empty())
      queues_.erase(key);
  }
}

void wait_queues::add(waiter_id id, std::vector<std::string> keys) {
  waiters_[id].keys = std::move(keys);
  link(id);
}

bool wait_queues::block(waiter_id id, std::vector<std::string> keys,
                        std::string queue) {
  unlink(id);
  auto& x = waiters_.at(id);
  x.keys = std::move(keys);
  x.queue = std::move(queue);
  link(id);
  x.is_attempting = std::exchange(x.was_woken, false);
  return x.is_attempting;
}

wait_queues::attempts
wait_queues::remove(waiter_id id, const std::optional<served_queue>& served) {
  unlink(id);
  auto x = std::move(waiters_.extract(id).mapped());
  attempts result;
  if (!x.is_attempting || x.queue.empty())
    return result;
  // It may have left elements behind, and the leader reports each change once.
  for (const auto& key : x.keys) {
    auto count
      = served && served->key == key
          ? std::max<uint64_t>(served->next_waiters, x.was_woken ? 1 : 0)
          : 1;
    if (auto named = queues_.find(key); named != queues_.end())
      if (auto i = named->second.find(x.queue); i != named->second.end())
        wake_queue(i->first, i->second, result, count);
  }
  return result;
}

void wait_queues::wake_queue(const std::string& name,
                             const std::set<waiter_id>& queue, attempts& out,
                             uint64_t count) {
  for (auto id : queue) {
    if (!name.empty() && count-- == 0)
      return;
    auto& x = waiters_.at(id);
    if (!std::exchange(x.is_attempting, true)) {
      out.push_back(id);
      continue;
    }
    x.was_woken = true;
    // It wakes the others when it leaves.
    count = 0;
  }
}

wait_queues::attempts wait_queues::wake(const std::string& key) {
  attempts result;
  if (auto named = queues_.find(key); named != queues_.end())
    for (const auto& [name, queue] : named->second)
      wake_queue(name, queue, result);
  return result;
}

wait_queues::attempts wait_queues::wake_all() {
  attempts result;
  for (const auto& [key, named] : queues_)
    for (const auto& [name, queue] : named)
      wake_queue(name, queue, result);
  // These attempts have not been sent, so they see every change so far.
  for (auto id : result)
    waiters_.at(id).was_woken = false;
  return result;
}

} // namespace covey::core
