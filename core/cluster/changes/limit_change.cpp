#include "covey/core/cluster/changes/limit_change.hpp"

#include "covey/core/base/text.hpp"

namespace covey::core {

store_limits limits_to_store(const store_limits& own,
                             const cluster_settings& stored) {
  store_limits result;
  for (const auto& x : own.implied)
    if (stored.count(x.first) == 0)
      result.implied.insert(x);
  for (const auto& x : own.written)
    if (auto i = stored.find(x.first);
        i == stored.end() || to_integer(i->second) < to_integer(x.second))
      result.written.insert(x);
  return result;
}

store_limits highest_limits(const lowered_limits& own,
                            const std::vector<cluster_settings>& reports) {
  store_limits result{own.values, {}};
  for (auto& [name, highest] : result.implied)
    for (const auto& report : reports) {
      const auto& value
        = (report.count(name) != 0 ? report : own.defaults).at(name);
      if (to_integer(value) > to_integer(highest))
        highest = value;
    }
  return result;
}

std::string change(epoch& next, const store_limits& x) {
  if (!has_feature(next.version, feature::cluster_limits))
    return "the cluster stores limits only after 'covey upgrade finish'";
  auto due = limits_to_store(x, next.settings);
  for (const auto* values : {&due.implied, &due.written})
    for (const auto& [name, value] : *values)
      next.settings[name] = value;
  return due.implied.empty() && due.written.empty()
           ? "the cluster already has these limits"
           : "";
}

} // namespace covey::core
