#include "covey/core/flow/top_table.hpp"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <tuple>
#include <utility>

namespace covey::core {

namespace {

using top_entry = const top_table::row_map::value_type*;

std::vector<top_entry> first_entries(const top_table::row_map& rows,
                                     top_order order, size_t count) {
  struct candidate {
    /// Ascending. Ties go to more requests, and then to the earlier label.
    std::tuple<double, double, size_t> rank;
    top_entry row;
  };
  std::vector<candidate> all;
  all.reserve(rows.size());
  for (const auto& x : rows)
    all.push_back({{-(x.second.*order), -x.second.requests, all.size()}, &x});
  std::vector<top_entry> result(std::min(count, all.size()));
  std::partial_sort(all.begin(),
                    all.begin() + static_cast<ptrdiff_t>(result.size()),
                    all.end(), [](const candidate& x, const candidate& y) {
                      return x.rank < y.rank;
                    });
  for (size_t i = 0; i < result.size(); ++i)
    result[i] = all[i].row;
  return result;
}

/// Shorter texts come first, so that most comparisons read no bytes.
int compare_label_texts(const std::string& x, const std::string& y) {
  if (x.size() != y.size())
    return x.size() < y.size() ? -1 : 1;
  return x.empty() ? 0 : std::memcmp(x.data(), y.data(), x.size());
}

} // namespace

bool operator<(const top_label& x, const top_label& y) {
  auto order = compare_label_texts(x.name, y.name);
  order = order != 0 ? order : compare_label_texts(x.address, y.address);
  order = order != 0 ? order : compare_label_texts(x.table, y.table);
  order = order != 0 ? order : compare_label_texts(x.keyspace, y.keyspace);
  order = order != 0 ? order : compare_label_texts(x.user, y.user);
  return (order != 0 ? order : compare_label_texts(x.protocol, y.protocol)) < 0;
}

top_figures& top_figures::operator+=(const top_figures& x) {
  requests += x.requests;
  errors += x.errors;
  execution_us += x.execution_us;
  waiting_us += x.waiting_us;
  samples += x.samples;
  return *this;
}

top_figures top_figures::scaled(double count_factor, double time_factor) const {
  return {requests * count_factor, errors * count_factor,
          execution_us * time_factor, waiting_us * time_factor, samples};
}

bool top_figures::is_reliable() const {
  constexpr uint64_t enough_samples = 3;
  constexpr double max_unconfirmed_requests = 16;
  return samples >= enough_samples || requests <= max_unconfirmed_requests;
}

void top_table::add(top_group group, const top_label& label,
                    const top_figures& x) {
  groups_.at(static_cast<size_t>(group))[label] += x;
}

void top_table::add(const top_table& other) {
  for (size_t i = 0; i < groups_.size(); ++i)
    for (const auto& [label, figures] : other.groups_[i])
      groups_[i][label] += figures;
  requests_with_keys += other.requests_with_keys;
}

void top_table::trim(size_t count) {
  for (auto& rows : groups_) {
    if (rows.size() <= count)
      continue;
    row_map kept;
    for (auto order : {&top_figures::execution_us, &top_figures::waiting_us,
                       &top_figures::requests})
      for (const auto* x : first_entries(rows, order, count))
        kept.insert(*x);
    rows = std::move(kept);
  }
}

void top_table::remove_unreliable_rows() {
  for (auto& rows : groups_)
    for (auto i = rows.begin(); i != rows.end();)
      i = i->second.is_reliable() ? std::next(i) : rows.erase(i);
}

std::vector<top_row> top_table::ranked(top_group group, top_order order,
                                       size_t count) const {
  std::vector<top_row> result;
  for (const auto* x : first_entries(rows(group), order, count))
    result.push_back({x->first, x->second});
  return result;
}

} // namespace covey::core
