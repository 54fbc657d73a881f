// A set of members whose operations do not depend on the size of the cluster.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <utility>
#include <vector>

namespace covey::core {

class member_set {
public:
  void insert(member_index m) {
    if (contains(m))
      return;
    if (flags_.size() <= m)
      flags_.resize(m + size_t{1});
    flags_[m] = true;
    members_.push_back(m);
  }
  bool contains(member_index m) const {
    return m < flags_.size() && flags_[m];
  }
  /// In the order of insertion.
  const std::vector<member_index>& members() const {
    return members_;
  }
  /// Empties the set and returns its members.
  std::vector<member_index> take() {
    for (auto m : members_)
      flags_[m] = false;
    return std::exchange(members_, {});
  }

private:
  std::vector<bool> flags_;
  std::vector<member_index> members_;
};

} // namespace covey::core
