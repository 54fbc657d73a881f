// The balancer: on one member, it collects the costs of all partitions and
// proposes their moves (docs/internals/design/scaling.md).

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/cluster/scaling/cost_history.hpp"
#include "covey/messages/handles.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace covey {

/// It needs no election, because a proposal is valid only for the epoch that it
/// was planned in.
class balancer_state {
public:
  explicit balancer_state(ticked_actor::pointer self) : self_(self) {}

  ticked_actor::behavior_type start(const node_context_ptr& node,
                                    const surveyor_actor& surveyor,
                                    const epoch_keeper_actor& keeper);

  static inline constexpr const char* name = "balancer";

private:
  uint64_t now_ms() const;
  /// The autoscaler's leader, which needs the plan, or else the first member
  /// that is up.
  core::member_index planning_member(const core::cluster_view& view) const;
  void tick();
  void begin_round(const view_ptr& view);
  /// Empty unless this node has limits that depend on the other members'.
  core::lowered_limits lowered_limits() const;
  void store_limits(const core::cluster_view& view,
                    const cluster_survey& survey);
  void plan(const view_ptr& view, const cluster_survey& survey);
  void propose(const view_ptr& view, const core::balance_plan& plan);
  void publish(wire::BalanceStatus status, const std::string& planner) const;

  ticked_actor::pointer self_;
  node_context_ptr node_;
  surveyor_actor surveyor_;
  epoch_keeper_actor keeper_;
  core::cost_history history_;
  core::epoch_id epoch_;
  /// Rounds are frequent for a while after an epoch.
  uint64_t frequent_until_ms_ = 0;
  uint64_t last_round_ms_ = 0;
  bool is_waiting_for_reply_ = false;
  /// The last error of a proposal.
  std::string refusal_;
};

/// Spawn with `sys.spawn(balancer, node, surveyor, keeper)`.
ticked_actor::behavior_type
balancer(ticked_actor::stateful_pointer<balancer_state> self,
         const node_context_ptr& node, const surveyor_actor& surveyor,
         const epoch_keeper_actor& keeper);

} // namespace covey
