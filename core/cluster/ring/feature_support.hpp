// Decides whether the members of a cluster may use a feature.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

namespace covey::core {

struct feature_support {
  /// Without removed members.
  size_t members = 1;
  /// The members that are not known to have the feature.
  std::vector<member_index> lagging;
  /// The first lagging member that has reported its format.
  std::optional<member_index> older;
  /// The feature needs a higher cluster version. No member is examined then.
  bool awaits_finish = false;

  bool by_all() const {
    return !awaits_finish && lagging.empty();
  }
  /// Tolerates a minority that has never reported, because such members may be
  /// lost or not started yet.
  bool by_majority() const {
    return !awaits_finish && !older && 2 * lagging.size() < members;
  }
};

/// `reported(m)` is the format that member `m` has reported, or 0.
/// `version` is the cluster version, if the node knows a later one than `x`
/// has.
template <class Reported>
feature_support support_of(feature wanted, const epoch& x, member_index self,
                           Reported reported, uint32_t version = 0) {
  feature_support result;
  if (has_feature(std::max(version, x.version), wanted))
    return result;
  result.awaits_finish = needs_cluster_version(wanted);
  if (result.awaits_finish)
    return result;
  for (member_index m = 0; m < x.members.size(); ++m) {
    if (m == self || x.members[m].state == member_state::removed)
      continue;
    ++result.members;
    uint32_t format = reported(m);
    if (has_feature(format, wanted))
      continue;
    result.lagging.push_back(m);
    if (format != 0 && !result.older)
      result.older = m;
  }
  return result;
}

/// The features that `is_usable` accepts. A caller that accepts a feature must
/// also accept those of all lower levels.
template <class Predicate>
feature_set features_where(Predicate is_usable) {
  auto level = newest_epoch_format;
  while (level > format_of(feature::first_release)
         && !is_usable(feature{level}))
    --level;
  return {level};
}

} // namespace covey::core
