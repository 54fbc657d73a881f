#include "covey/actors/storage/peer_counters.hpp"

#include <algorithm>

namespace covey {

namespace {

template <class Dots>
auto first_dot_from(Dots& dots, core::incarnation inc) {
  return std::partition_point(dots.begin(), dots.end(), [inc](const auto& x) {
    return x.inc < inc;
  });
}

} // namespace

[[gnu::flatten]] void peer_counters::observe(const core::context& seen) {
  auto add = [this](const core::dot& dot) {
    auto i = first_dot_from(highest_, dot.inc);
    if (i != highest_.end() && i->inc == dot.inc) {
      i->counter = std::max(i->counter, dot.counter);
      return;
    }
    highest_.insert(i, dot);
    // Only incarnations in use matter, and those are observed again.
    if (highest_.size() > capacity)
      highest_.erase(highest_.begin());
  };
  std::for_each(seen.vector().begin(), seen.vector().end(), add);
  std::for_each(seen.singles().begin(), seen.singles().end(), add);
}

known_counters peer_counters::find(const incarnation_list& list) const {
  known_counters result;
  for (auto incarnation : list.incarnations)
    if (auto i = first_dot_from(highest_, incarnation);
        i != highest_.end() && i->inc == incarnation)
      result.dots.push_back(*i);
  return result;
}

} // namespace covey
