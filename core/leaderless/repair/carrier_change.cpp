#include "covey/core/leaderless/repair/carrier_change.hpp"

#include <algorithm>
#include <set>

namespace covey::core {

namespace {

void compare_carriers(uint32_t group, const ring& before, const ring& next,
                      carrier_change& out) {
  for (uint32_t s = 0; s < slot_count; ++s) {
    auto slot = static_cast<uint16_t>(s);
    auto x = before.at(slot);
    auto y = next.at(slot);
    if (same_homes(x, y)
        && std::is_permutation(x.begin(), x.end(), y.begin(), y.end()))
      continue;
    out.changed[group].insert(slot);
    for (uint32_t i = 0; i < x.size; ++i) {
      const auto* end = y.begin() + (i < x.homes ? y.homes : y.size);
      if (std::find(y.begin(), end, x[i]) == end)
        out.dropped[x[i]].insert(slot);
    }
  }
}

} // namespace

std::optional<carrier_change> carrier_change_of(const cluster_view& before,
                                                const cluster_view& next) {
  if (next.id() != epoch_id{before.id().generation, before.id().number + 1})
    return std::nullopt;
  carrier_change result;
  std::set<uint32_t> compared;
  for (const auto& x : before.keyspaces()) {
    const auto* y = next.find_keyspace(x.id);
    if (y == nullptr || y->group != x.group)
      return std::nullopt;
    if (y->policy != x.policy)
      result.changed[x.group] = slot_set::all();
    if (compared.insert(x.group).second && x.slots->now != y->slots->now)
      compare_carriers(x.group, x.homes(), y->homes(), result);
  }
  return result;
}

} // namespace covey::core
