// Proposes the epochs that no operator asks for: the start and the end of
// changes, and the limits of this node's configuration.

#pragma once

#include "covey/actors/cluster/slot_fetcher.hpp"
#include "covey/core/cluster/changes/join_gatherer.hpp"
#include "covey/core/cluster/changes/room_watch.hpp"

namespace covey {

/// A part of the slot mover, whose context outlives it.
class change_proposer {
public:
  explicit change_proposer(const mover_context& cx) : cx_(cx) {}

  /// Must be called after the context has adopted a view.
  void adopt();
  void tick();

private:
  bool are_all_up() const;
  std::optional<core::epoch_change> due_step();
  /// Finishes the active change, or lets a removal go first.
  std::optional<core::epoch_change> step_of_active_change() const;
  /// Starts waiting joins or the growth of a default replication, or postpones
  /// a change that has run out of room.
  std::optional<core::epoch_change> step_by_room();
  std::optional<core::epoch_change> unstored_limits() const;
  void propose(core::epoch_change step);

  const mover_context& cx_;
  core::join_gatherer joins_{cx_.config.join_window_ms};
  core::room_watch room_;
  bool is_growth_due_ = false;
  bool is_proposing_ = false;
  uint64_t propose_at_ms_ = 0;
};

} // namespace covey
