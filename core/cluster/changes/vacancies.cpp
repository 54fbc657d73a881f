#include "covey/core/cluster/changes/vacancies.hpp"

#include <algorithm>

namespace covey::core {

bool is_vacant(const epoch& x, const uuid& gone) {
  auto m = x.find_member(gone);
  return m && x.members[*m].state == member_state::removed
         && !std::binary_search(x.lost.begin(), x.lost.end(), gone)
         && std::none_of(x.changes.begin(), x.changes.end(),
                         [&](const member_change& c) {
                           return c.member == gone || c.other == gone;
                         });
}

void vacancies::adopt(const epoch& x) {
  std::map<uuid, uint64_t> now;
  for (const auto& m : x.members) {
    if (m.state != member_state::removed)
      continue;
    auto known = removed_in_.find(m.id);
    now[m.id] = known != removed_in_.end() ? known->second : x.id.number;
  }
  removed_in_ = std::move(now);
}

member_index vacancies::awaited(const epoch& x, const liveness_view& seen) {
  std::optional<member_index> result;
  for (size_t i = 0; i < x.members.size(); ++i) {
    auto m = static_cast<member_index>(i);
    if (x.members[i].state != member_state::removed
        && (!result || seen.moving(m).settled < seen.moving(*result).settled))
      result = m;
  }
  return result.value();
}

bool vacancies::will_be_free(const epoch& x, const liveness_view& seen) const {
  if (removed_in_.empty() || seen.epoch != x.id.number)
    return !removed_in_.empty();
  auto m = awaited(x, seen);
  const auto& told = seen.moving(m);
  // Who has not been heard yet has said neither.
  auto is_old = told.adopted != 0 && told.settled == 0;
  return seen.state_of(m) != health::down && !is_old;
}

std::vector<uuid> vacancies::free_in(const epoch& x,
                                     const liveness_view& seen) const {
  // Somebody else may have been in the place of one that is awaited.
  if (seen.epoch != x.id.number)
    return {};
  auto settled = seen.moving(awaited(x, seen)).settled;
  std::vector<std::pair<uint64_t, uuid>> found;
  for (const auto& [id, number] : removed_in_)
    if (number <= settled && is_vacant(x, id))
      found.emplace_back(number, id);
  std::sort(found.begin(), found.end());
  std::vector<uuid> result;
  result.reserve(found.size());
  for (const auto& entry : found)
    result.push_back(entry.second);
  return result;
}

} // namespace covey::core
