#include "covey/core/leaderless/repair/repair_schedule.hpp"

namespace covey::core {

std::optional<repair_task> repair_schedule::next(uint64_t now_ms,
                                                 uint64_t doubted_since_us,
                                                 std::mt19937_64& random) {
  if (doubted_since_us != 0)
    if (auto task = next_in_doubt(now_ms, doubted_since_us))
      return task;
  auto job = requests.next(now_ms, [this](const auto& x) {
    return peers_.reachable(x.peer);
  });
  if (job)
    return repair_task{*job, repair_reason::request, requests.begin(*job)};
  for (const auto& [x, slots] : marks) {
    auto& due = marks_due_ms_[x];
    if (slots.empty() || !peers_.reachable(x.second) || now_ms < due)
      continue;
    due = now_ms + marks_interval_ms;
    return repair_task{
      {x.first, x.second}, repair_reason::marks, {slots.begin(), slots.end()}};
  }
  return now_ms < next_due_ms_ ? std::nullopt : next_periodic(now_ms, random);
}

/// Reads are refused during the doubt, so this does not wait for anyone's turn.
std::optional<repair_task> repair_schedule::next_in_doubt(uint64_t now_ms,
                                                          uint64_t since_us) {
  for (const auto& [group, rings] : peers_.groups)
    for (auto m : peers_.connected) {
      auto& due = doubt_due_ms_[{group, m}];
      if (!peers_.reachable(m) || now_ms < due)
        continue;
      due = now_ms + retry_ms_;
      repair_task task{{group, m}, repair_reason::doubt, {}};
      for (auto slot : *peers_.shared_with({group, m}))
        if (rings->before->at(slot).is_home(m)
            && peers_.received.began_us(group, m, slot) <= since_us)
          task.slots.push_back(slot);
      if (!task.slots.empty())
        return task;
    }
  return std::nullopt;
}

std::optional<repair_task>
repair_schedule::next_periodic(uint64_t now_ms, std::mt19937_64& random) {
  std::optional<group_and_peer> oldest;
  for (auto m : peers_.connected) {
    // Each node initiates with half of its peers. Both do if a disk is full,
    // because only the initiator learns what it has `checked`.
    auto initiates = ((peers_.me + m) % 2 == 0) == (peers_.me > m)
                     || peers_.full.count(m) != 0
                     || peers_.full.count(peers_.me) != 0;
    if (!initiates || !peers_.reachable(m))
      continue;
    for (const auto& group : peers_.groups) {
      group_and_peer x{group.first, m};
      // The first sessions are spread over the interval.
      auto due
        = due_ms_.emplace(x, now_ms + random() % interval_ms_).first->second;
      // Sessions may outlast the interval, so any other order starves a pair.
      if (!peers_.settled_with(x)->empty()
          && (!oldest || due < due_ms_[*oldest]))
        oldest = x;
    }
  }
  next_due_ms_ = oldest ? due_ms_[*oldest] : UINT64_MAX;
  if (!oldest || now_ms < next_due_ms_)
    return std::nullopt;
  due_ms_[*oldest] = now_ms + interval_ms_;
  return repair_task{{oldest->first, oldest->second},
                     repair_reason::periodic,
                     *peers_.settled_with(*oldest)};
}

void repair_schedule::ended(const repair_task& task, bool complete,
                            uint64_t now_ms) {
  if (task.why == repair_reason::request)
    requests.ended(task, now_ms, retry_ms_);
  else if (task.why == repair_reason::periodic && !complete)
    due_ms_[{task.group, task.peer}]
      = now_ms + std::min(retry_ms_, interval_ms_);
}

void repair_schedule::request(const comparison_job& job,
                              const std::vector<uint16_t>& slots) {
  const auto& homes = *peers_.groups.at(job.group)->now;
  for (auto slot : slots)
    if (slot < slot_count && homes.at(slot).is_home(job.peer)
        && (job.gives || homes.at(slot).is_home(peers_.me)))
      requests.add(job, slot);
}

void repair_schedule::forget(member_index m) {
  for (const auto& group : peers_.groups) {
    due_ms_.erase({group.first, m});
    marks_due_ms_.erase({group.first, m});
  }
}

} // namespace covey::core
