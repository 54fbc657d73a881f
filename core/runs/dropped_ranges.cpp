#include "covey/core/runs/dropped_ranges.hpp"

#include "covey/core/base/check.hpp"

#include <iterator>
#include <utility>

namespace covey::core::runs {

void dropped_ranges::add(dropped_range x) {
  COVEY_CHECK(x.from < x.to);
  auto i = by_end_.upper_bound(x.from);
  while (i != by_end_.end() && i->second.from < x.to) {
    auto& old = i->second;
    if (old.from < x.from)
      by_end_[x.from] = {old.from, x.from, old.mark};
    if (old.to > x.to) {
      old.from = x.to;
      break;
    }
    i = by_end_.erase(i);
  }
  auto end = x.to;
  by_end_.emplace(std::move(end), std::move(x));
}

const dropped_range* dropped_ranges::at_or_after(std::string_view key) const {
  auto i = by_end_.upper_bound(key);
  return i == by_end_.end() ? nullptr : &i->second;
}

const dropped_range* dropped_ranges::before(std::string_view key) const {
  auto i = by_end_.upper_bound(key);
  if (i != by_end_.end() && i->second.from < key)
    return &i->second;
  return i == by_end_.begin() ? nullptr : &std::prev(i)->second;
}

} // namespace covey::core::runs
