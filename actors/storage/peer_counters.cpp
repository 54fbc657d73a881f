#include "covey/actors/storage/peer_counters.hpp"

#include <algorithm>

namespace covey {

void peer_counters::observe(const core::context& seen) {
  for (const auto* dots : {&seen.vector(), &seen.singles()})
    for (const auto& dot : *dots) {
      auto& highest = highest_[dot.inc];
      highest = std::max(highest, dot.counter);
    }
  // Only incarnations in use matter, and those are observed again.
  while (highest_.size() > capacity)
    highest_.erase(highest_.begin());
}

known_counters peer_counters::find(const incarnation_list& list) const {
  known_counters result;
  for (auto incarnation : list.incarnations)
    if (auto i = highest_.find(incarnation);
        i != highest_.end() && i->second > 0)
      result.dots.push_back({incarnation, i->second});
  return result;
}

} // namespace covey
