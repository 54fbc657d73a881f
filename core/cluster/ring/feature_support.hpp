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

  bool by_all() const {
    return lagging.empty();
  }
  /// Tolerates a minority that has never reported, because such members may be
  /// lost or not started yet.
  bool by_majority() const {
    return !older && 2 * lagging.size() < members;
  }
};

/// `reported(m)` is the format that member `m` has reported, or 0.
template <class Reported>
feature_support support_of(feature wanted, const epoch& x, member_index self,
                           Reported reported) {
  feature_support result;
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
