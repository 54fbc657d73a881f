#include "covey/core/runs/empty_ranges.hpp"

#include <utility>

namespace covey::core::runs {

void empty_ranges::add(std::string_view from, std::string_view to) {
  if (from >= to)
    return;
  std::string first{skip_back(from)};
  std::string end{skip(to)};
  ends_.erase(ends_.lower_bound(first), ends_.lower_bound(end));
  if (ends_.size() >= max_ranges)
    ends_.clear();
  ends_.emplace(std::move(first), std::move(end));
}

void empty_ranges::note_row(std::string_view key) {
  auto range = ends_.upper_bound(key);
  if (range == ends_.begin() || (--range)->second <= key)
    return;
  auto old = ends_.extract(range);
  add(old.key(), key);
  add(std::string{key} + '\0', old.mapped());
}

std::string_view empty_ranges::skip(std::string_view from) const {
  auto range = ends_.upper_bound(from);
  if (range == ends_.begin() || (--range)->second <= from)
    return from;
  return range->second;
}

std::string_view empty_ranges::skip_back(std::string_view to) const {
  auto range = ends_.lower_bound(to);
  if (range == ends_.begin() || (--range)->second < to)
    return to;
  return range->first;
}

} // namespace covey::core::runs
