#include "covey/tests/simulation/checks/coverage.hpp"

#include <algorithm>
#include <array>

namespace covey::simulation {

namespace {

size_t bit_of(feature x, feature y) {
  return static_cast<size_t>(std::min(x, y)) * feature_count
         + static_cast<size_t>(std::max(x, y));
}

feature_set all_features() {
  feature_set result;
  for (size_t i = 0; i < feature_count; ++i)
    result.insert(static_cast<feature>(i));
  return result;
}

} // namespace

dimension dimension_of(feature x) {
  if (x < feature::crash)
    return dimension::policy;
  return x < feature::add_keyspace ? dimension::fault : dimension::change;
}

const char* to_string(feature x) {
  static constexpr std::array names{"siblings",
                                    "lww",
                                    "mergeable",
                                    "linearizable",
                                    "crash",
                                    "power-failure",
                                    "power-after-ack",
                                    "cut",
                                    "slow-link",
                                    "freeze",
                                    "commit-errors",
                                    "read-errors",
                                    "full-disk",
                                    "stalled-disk",
                                    "actor-crash",
                                    "clean-stop",
                                    "clock-jump",
                                    "fast-clock",
                                    "split",
                                    "nearly-full",
                                    "slow-clock",
                                    "lost-disk",
                                    "clean-copy",
                                    "live-copy",
                                    "add-keyspace",
                                    "empty-keyspace",
                                    "remove-keyspace",
                                    "replication",
                                    "weight",
                                    "join",
                                    "decommission",
                                    "cancel",
                                    "purge"};
  static_assert(names.size() == feature_count);
  return names.at(static_cast<size_t>(x));
}

void coverage::note(const feature_set& together) {
  for (auto x : together)
    for (auto y : together)
      if (dimension_of(x) < dimension_of(y))
        pairs_.set(bit_of(x, y));
}

bool coverage::has(feature x, feature y) const {
  return pairs_.test(bit_of(x, y));
}

size_t coverage::possible() {
  coverage all;
  all.note(all_features());
  return all.pairs_.count();
}

uint32_t coverage::percent() const {
  return static_cast<uint32_t>(100 * pairs_.count() / possible());
}

std::string coverage::report() const {
  auto result = std::to_string(pairs_.count()) + " of "
                + std::to_string(possible())
                + " pairs of a policy, a fault and a change have met\n";
  auto all = all_features();
  for (auto x : all) {
    std::string missing;
    for (auto y : all)
      if (dimension_of(x) < dimension_of(y) && !has(x, y))
        missing.append(" ").append(to_string(y));
    if (!missing.empty())
      result.append(to_string(x)).append(" has not met:" + missing + "\n");
  }
  return result;
}

} // namespace covey::simulation
