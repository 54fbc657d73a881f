#include "covey/tests/simulation/checks/coverage.hpp"

#include <algorithm>
#include <array>
#include <iomanip>
#include <sstream>
#include <vector>

namespace covey::simulation {

namespace {

std::vector<feature> features_from(feature first) {
  std::vector<feature> result;
  for (auto i = static_cast<size_t>(first); i < feature_count; ++i)
    result.push_back(static_cast<feature>(i));
  return result;
}

/// `x` is less than `y`.
bool is_in(pair_scope scope, feature x, feature y) {
  auto has_mechanism = dimension_of(y) == dimension::mechanism;
  return scope == pair_scope::with_mechanisms
           ? has_mechanism
           : !has_mechanism && dimension_of(x) != dimension_of(y);
}

std::vector<std::pair<feature, feature>> pairs_in(pair_scope scope) {
  std::vector<std::pair<feature, feature>> result;
  for (auto x : features_from({}))
    for (auto y : features_from(x))
      if (x != y && is_in(scope, x, y))
        result.emplace_back(x, y);
  return result;
}

} // namespace

dimension dimension_of(feature x) {
  if (x < feature::crash)
    return dimension::policy;
  if (x < feature::add_keyspace)
    return dimension::fault;
  return x < feature::damage ? dimension::change : dimension::mechanism;
}

const char* to_string(feature x) {
  static constexpr std::array names{"siblings",        "lww",
                                    "mergeable",       "linearizable",
                                    "crash",           "power-failure",
                                    "power-after-ack", "cut",
                                    "slow-link",       "freeze",
                                    "commit-errors",   "read-errors",
                                    "full-disk",       "stalled-disk",
                                    "actor-crash",     "clean-stop",
                                    "clock-jump",      "fast-clock",
                                    "split",           "nearly-full",
                                    "slow-clock",      "lost-disk",
                                    "clean-copy",      "live-copy",
                                    "add-keyspace",    "empty-keyspace",
                                    "remove-keyspace", "replication",
                                    "weight",          "join",
                                    "decommission",    "cancel",
                                    "purge",           "damage",
                                    "repair",          "splits",
                                    "merges",          "transactions",
                                    "relays",          "pieces",
                                    "eviction",        "feeds",
                                    "restores"};
  static_assert(names.size() == feature_count);
  return names.at(static_cast<size_t>(x));
}

void coverage::note(const feature_set& together) {
  for (auto x : together)
    for (auto y : together)
      if (x < y)
        ++counts_[{x, y}];
}

uint64_t coverage::count(feature x, feature y) const {
  auto i = counts_.find({std::min(x, y), std::max(x, y)});
  return i != counts_.end() ? i->second : 0;
}

uint32_t coverage::percent(pair_scope scope) const {
  auto pairs = pairs_in(scope);
  size_t met = 0;
  for (const auto& pair : pairs)
    met += counts_.count(pair);
  return static_cast<uint32_t>(100 * met / pairs.size());
}

std::string coverage::report(pair_scope scope) const {
  auto pairs = pairs_in(scope);
  size_t met = 0;
  std::map<feature, std::string> missing;
  for (auto [x, y] : pairs)
    if (count(x, y) != 0)
      ++met;
    else
      missing[x].append(" ").append(to_string(y));
  auto result = std::to_string(met) + " of " + std::to_string(pairs.size())
                + (scope == pair_scope::with_mechanisms
                     ? " pairs of a mechanism and another feature have met\n"
                     : " pairs of a policy, a fault and a change have met\n");
  for (const auto& [x, names] : missing)
    result.append(to_string(x)).append(" has not met:" + names + "\n");
  return result;
}

bool coverage::have_all_mechanisms_met() const {
  for (auto x : features_from(feature::damage))
    for (auto y : features_from(x))
      if (x != y && count(x, y) == 0)
        return false;
  return true;
}

std::string coverage::mechanism_table() const {
  constexpr int width = 13;
  auto all = features_from(feature::damage);
  std::ostringstream out;
  for (auto x : all) {
    for (auto y : all)
      if (y < x)
        out << std::setw(width) << count(x, y);
    out << std::setw(width) << to_string(x) << '\n';
  }
  return out.str();
}

std::string coverage::encode() const {
  std::ostringstream out;
  for (const auto& [pair, times] : counts_)
    out << static_cast<int>(pair.first) << ' ' << static_cast<int>(pair.second)
        << ' ' << times << ' ';
  return out.str();
}

void coverage::add_encoded(const std::string& line) {
  std::istringstream in{line};
  int x = 0;
  int y = 0;
  for (uint64_t times = 0; in >> x >> y >> times;)
    counts_[{static_cast<feature>(x), static_cast<feature>(y)}] += times;
}

} // namespace covey::simulation
