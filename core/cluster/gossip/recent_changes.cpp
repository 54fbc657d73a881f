#include "covey/core/cluster/gossip/recent_changes.hpp"

#include <algorithm>
#include <tuple>

namespace covey::core {

void recent_changes::note(member_index m, bool urgent, size_t cluster_size) {
  // A rumour that each member repeats this often reaches all but a few.
  uint8_t offers = 6;
  for (auto n = cluster_size; n > 1; n /= 2)
    ++offers;
  auto i = std::partition_point(changes_.begin(), changes_.end(),
                                [m](const change& x) {
                                  return x.member < m;
                                });
  if (i != changes_.end() && i->member == m)
    *i = {urgent || i->urgent, offers, m};
  else
    changes_.insert(i, {urgent, offers, m});
}

std::vector<member_index> recent_changes::next_offer() {
  std::vector<change> first(std::min(changes_.size(), max_per_offer));
  std::partial_sort_copy(changes_.begin(), changes_.end(), first.begin(),
                         first.end(), [](const change& x, const change& y) {
                           return std::tie(x.urgent, x.offers_left, x.member)
                                  > std::tie(y.urgent, y.offers_left, y.member);
                         });
  for (auto& x : changes_)
    --x.offers_left;
  changes_.erase(std::remove_if(changes_.begin(), changes_.end(),
                                [](const change& x) {
                                  return x.offers_left == 0;
                                }),
                 changes_.end());
  std::vector<member_index> result;
  result.reserve(first.size());
  for (const auto& x : first)
    result.push_back(x.member);
  return result;
}

} // namespace covey::core
