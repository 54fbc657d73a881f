#include "covey/core/flow/top_window.hpp"

#include "covey/core/flow/request_sample.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t top_slice_ms = 10'000;
constexpr uint64_t top_slices
  = uint64_t{top_window::seconds} * 1000 / top_slice_ms;
/// For each group and order. The open slice keeps more, so that a row has time
/// to rise.
constexpr size_t closed_slice_rows = 2 * top_window::max_ranked_rows;
constexpr size_t open_slice_rows = 512;

constexpr size_t max_hot_keys = 5;
constexpr double min_hot_share = 0.01;
constexpr double min_hot_requests = 100;

} // namespace

void top_window::add(std::string_view samples, uint64_t now_ms) {
  auto number = now_ms / top_slice_ms;
  while (!slices_.empty() && slices_.front().first + top_slices <= number)
    slices_.pop_front();
  if (samples.empty())
    return;
  if (slices_.empty() || slices_.back().first < number) {
    if (!slices_.empty())
      slices_.back().second.trim(closed_slice_rows);
    slices_.emplace_back(number, top_table{});
  }
  auto& open = slices_.back().second;
  add_samples(samples, open);
  // Trimming leaves up to three times its count, and must be rare. The other
  // groups get at most one row for each sample.
  if (open.rows(top_group::keys).size() > 8 * open_slice_rows)
    open.trim(open_slice_rows);
}

top_table top_window::sum() const {
  top_table result;
  for (const auto& slice : slices_)
    result.add(slice.second);
  result.remove_unreliable_rows();
  result.trim(max_ranked_rows);
  return result;
}

std::vector<hot_key> top_window::hot_keys() const {
  // A key that is hot in the window is hot in at least one slice.
  top_table candidates;
  for (const auto& [number, slice] : slices_) {
    candidates.requests_with_keys += slice.requests_with_keys;
    for (const auto& [label, x] : slice.rows(top_group::keys))
      if (x.requests >= min_hot_share / 2 * slice.requests_with_keys)
        candidates.add(top_group::keys, label, x);
  }
  candidates.remove_unreliable_rows();
  std::vector<hot_key> result;
  for (const auto& [label, x] : candidates.ranked(
         top_group::keys, &top_figures::requests, max_hot_keys)) {
    auto share = std::min(x.requests / candidates.requests_with_keys, 1.0);
    if (share >= min_hot_share && x.requests >= min_hot_requests)
      result.push_back(
        {label.keyspace,
         label.table.empty() ? label.name : label.table + '/' + label.name,
         share});
  }
  return result;
}

} // namespace covey::core
