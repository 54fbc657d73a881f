// Whom to believe that a member is silent, where members are in several data
// centres.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <string>
#include <vector>

namespace covey::core {

/// Those who miss a member from another data centre may miss the line to it,
/// and do so together: they are one witness rather than several.
class testimony {
public:
  /// By member. As long as nothing is told all are in one data centre.
  void place(std::vector<std::string> data_centres) {
    centres_ = std::move(data_centres);
  }
  /// Whether one of `accusers` is in the data centre of `m`.
  bool is_from_within(member_index m,
                      const std::vector<member_index>& accusers) const;
  /// Whether nobody contradicts: each data centre that has one of `witnesses`
  /// has one of `accusers`, too.
  bool is_unanimous(const std::vector<member_index>& witnesses,
                    const std::vector<member_index>& accusers) const;

private:
  bool are_near(member_index x, member_index y) const {
    return x >= centres_.size() || y >= centres_.size()
           || centres_[x] == centres_[y];
  }

  std::vector<std::string> centres_;
};

} // namespace covey::core
