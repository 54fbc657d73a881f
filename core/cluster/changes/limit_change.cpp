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
