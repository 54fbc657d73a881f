#include "covey/core/cluster/changes/replacement_pace.hpp"

#include <algorithm>

namespace covey::core {

void replacement_pace::adopt(const epoch& x, uint64_t now_ms) {
  auto first = known_.empty();
  std::set<uuid> ids;
  for (const auto& m : x.members) {
    if (!first && known_.count(m.id) == 0)
      came_ms_[m.name].push_back(now_ms);
    ids.insert(m.id);
  }
  known_ = std::move(ids);
  for (auto i = came_ms_.begin(); i != came_ms_.end();) {
    auto& times = i->second;
    times.erase(times.begin(),
                std::find_if(times.begin(), times.end(), [&](uint64_t at) {
                  return now_ms < at + config_.window_ms;
                }));
    i = times.empty() ? came_ms_.erase(i) : std::next(i);
  }
}

std::string replacement_pace::objection(const std::string& name,
                                        uint64_t now_ms) const {
  auto found = came_ms_.find(name);
  if (found == came_ms_.end())
    return {};
  const auto& times = found->second;
  auto late = std::count_if(times.begin(), times.end(), [&](uint64_t at) {
    return now_ms < at + config_.window_ms;
  });
  auto times_too_many = static_cast<size_t>(late) < config_.free
                          ? 0
                          : static_cast<size_t>(late) - config_.free + 1;
  if (times_too_many == 0)
    return {};
  auto doublings = std::min<size_t>(times_too_many - 1, 30);
  auto pause = std::min(config_.pause_ms << doublings, config_.max_pause_ms);
  if (now_ms >= times.back() + pause)
    return {};
  return name + " has restarted without its data " + std::to_string(late)
         + " times within an hour and must wait " + std::to_string(pause / 1000)
         + " s: keep its data directory across restarts (in a container, use a "
           "persistent volume)";
}

} // namespace covey::core
