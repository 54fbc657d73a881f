#include "covey/core/cluster/gossip/testimony.hpp"

#include <algorithm>

namespace covey::core {

bool testimony::is_from_within(
  member_index m, const std::vector<member_index>& accusers) const {
  return std::any_of(accusers.begin(), accusers.end(), [&](member_index x) {
    return are_near(x, m);
  });
}

bool testimony::is_unanimous(const std::vector<member_index>& witnesses,
                             const std::vector<member_index>& accusers) const {
  return std::all_of(witnesses.begin(), witnesses.end(), [&](member_index w) {
    return is_from_within(w, accusers);
  });
}

} // namespace covey::core
