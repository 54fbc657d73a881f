// Keeps joins and changes from waiting for disk space that will not come.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"

#include <functional>

namespace covey::core {

/// Asks the planner every few seconds, and only while there is a reason to.
/// Times are on a monotonic clock.
class room_watch {
public:
  static constexpr uint64_t look_ms = 2'000;
  /// A disk that is full only until its next checkpoint postpones nothing.
  static constexpr uint64_t first_patience_ms = 10'000;

  /// What a node would propose if there were room.
  struct wishes {
    /// The waiting members that may join.
    std::vector<uuid> joiners;
    bool grows_replication = false;
  };

  /// Must be called for each new epoch.
  void adopt(const epoch& x);
  /// The step that fits, or that postpones an active change which does not.
  const std::optional<epoch_change>&
  due(const cluster_view& view, const liveness_view& seen, const wishes& wanted,
      const std::function<cluster_space()>& space, uint64_t now_ms);
  /// One line for each join or change that lacks room.
  const std::vector<std::string>& problems() const {
    return problems_;
  }

private:
  /// Those of `ids` for which there is room, once the changes of `x` have
  /// ended.
  std::vector<uuid> fitting_joiners(epoch x, std::vector<uuid> ids,
                                    const cluster_space& space);
  void look_at_growth(const epoch& x, const cluster_space& space);
  /// Whether the active change lacks room. Call it once for each look.
  bool is_stuck(const cluster_view& view, const liveness_view& seen,
                const cluster_space& space);
  void postpone(const cluster_view& view, std::vector<uuid> joiners,
                const cluster_space& space);

  std::optional<epoch_change> due_;
  std::vector<std::string> problems_;
  /// Those of the last call.
  std::vector<uuid> joiners_;
  uint64_t next_look_ms_ = 0;
  /// The planner has found no step for this space.
  cluster_space refused_for_;
  uint64_t refused_until_ms_ = 0;
  /// When the active change began, and for how long in all it has had a full
  /// receiver.
  epoch_id active_since_;
  uint64_t full_ms_ = 0;
  /// It doubles while changes keep running out of room.
  uint64_t patience_ms_ = first_patience_ms;
};

} // namespace covey::core
