// The epochs that simulated members have decided.

#pragma once

#include "covey/core/cluster/rebalancing/move_plan.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"

#include <deque>
#include <string>

namespace covey::bench {

struct decided_epoch {
  std::string bytes;
  core::cluster_view view;
  core::moves_under_way moves;
};

/// Members share one copy of each epoch and its rings, which saves memory and
/// time. Every decision passes through here, so this also checks agreement.
class epoch_catalog {
public:
  explicit epoch_catalog(const core::epoch& first);

  /// Throws if the epoch is invalid, or if another one has its number.
  const decided_epoch& record(const std::string& bytes);
  const decided_epoch& first() const {
    return epochs_.front();
  }
  const decided_epoch& newest() const {
    return epochs_.back();
  }

private:
  std::deque<decided_epoch> epochs_;
};

} // namespace covey::bench
