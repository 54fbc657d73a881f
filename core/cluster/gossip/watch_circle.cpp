#include "covey/core/cluster/gossip/watch_circle.hpp"

#include "covey/core/base/hash.hpp"

#include <algorithm>

namespace covey::core {

watch_circle::watch_circle(const std::vector<uuid>& members,
                           const std::vector<bool>& removed)
  : position_(members.size(), nowhere) {
  std::vector<uint64_t> hashes;
  for (size_t i = 0; i < members.size(); ++i) {
    if (i >= removed.size() || !removed[i])
      circle_.push_back(static_cast<member_index>(i));
    hashes.push_back(hash64(to_string(members[i])));
  }
  std::sort(
    circle_.begin(), circle_.end(), [&](member_index x, member_index y) {
      return std::tie(hashes[x], members[x]) < std::tie(hashes[y], members[y]);
    });
  for (size_t i = 0; i < circle_.size(); ++i)
    position_[circle_[i]] = static_cast<uint32_t>(i);
}

std::vector<member_index> watch_circle::watched_by(member_index m) const {
  auto n = circle_.size();
  std::vector<member_index> result;
  if (position_[m] == nowhere)
    return result;
  for (size_t i = 1; i < n && i <= max_watchers; ++i)
    result.push_back(circle_[(position_[m] + n - i) % n]);
  std::sort(result.begin(), result.end());
  return result;
}

std::vector<member_index> watch_circle::watchers_of(member_index m) const {
  auto n = circle_.size();
  std::vector<member_index> result;
  for (size_t i = 1; position_[m] != nowhere && i < n && i <= max_watchers; ++i)
    result.push_back(circle_[(position_[m] + i) % n]);
  return result;
}

bool watch_circle::watches(member_index watcher, member_index m) const {
  auto n = circle_.size();
  if (position_[watcher] == nowhere || position_[m] == nowhere)
    return false;
  auto distance = (position_[watcher] + n - position_[m]) % n;
  return distance != 0 && distance <= max_watchers;
}

} // namespace covey::core
