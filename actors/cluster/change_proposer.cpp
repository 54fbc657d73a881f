#include "covey/actors/cluster/change_proposer.hpp"

#include "covey/actors/node/cluster_load.hpp"
#include "covey/actors/node/member_features.hpp"
#include "covey/core/cluster/changes/default_replication.hpp"

namespace covey {

void change_proposer::adopt() {
  joins_.adopt(cx_.view->epoch(), cx_.now_ms());
  room_.adopt(cx_.view->epoch());
  is_growth_due_ = core::is_growth_due(cx_.view->epoch());
}

/// A change that waits for a member would block all later ones.
bool change_proposer::are_all_up() const {
  for (core::member_index m = 0; m < cx_.view->members(); ++m)
    if (m != cx_.me && core::holds_slots(cx_.view->at(m)) && !cx_.may_ask(m))
      return false;
  return true;
}

std::optional<core::epoch_change>
change_proposer::step_of_active_change() const {
  const auto* change = cx_.view->change();
  if (change == nullptr)
    return std::nullopt;
  const auto& x = cx_.node->cluster.moves;
  core::move_state own;
  own.adopted = *std::min_element(x.adopted.begin(), x.adopted.end());
  own.copied = x.copied;
  own.configured = x.configured;
  auto state_of = [&](core::member_index m) {
    return m == cx_.me ? own : cx_.liveness->moving(m);
  };
  if (core::may_end(*cx_.view, cx_.moves, state_of))
    return core::finish_change{change->member, change->since};
  if (core::has_to_make_way(*cx_.view, cx_.moves, state_of))
    return core::make_way{change->member, change->since};
  return std::nullopt;
}

std::optional<core::epoch_change> change_proposer::step_by_room() {
  auto is_up = [this](core::member_index m) {
    return m == cx_.me || (cx_.may_ask(m) && cx_.liveness->is_met(m));
  };
  core::room_watch::wishes wanted{
    joins_.due(is_up, cx_.now_ms()).value_or(core::start_joins{}).ids,
    is_growth_due_ && are_all_up()};
  auto space = [this] {
    return cluster_space_of(*cx_.node, *cx_.view);
  };
  auto step = room_.due(*cx_.view, *cx_.liveness, wanted, space, cx_.now_ms());
  auto shown = cx_.node->cluster.moves.room_problems.lock();
  if (shown->size() < room_.problems().size())
    cx_.node->log->warn("slot-mover: {}", room_.problems().back());
  *shown = room_.problems();
  return step;
}

std::optional<core::epoch_change> change_proposer::unstored_limits() const {
  const auto& hook = cx_.node->hooks.raised_limits;
  if (!hook || !allowed_features(*cx_.node).has(core::feature::cluster_limits))
    return std::nullopt;
  auto due = hook();
  if (due.implied.empty() && due.written.empty())
    return std::nullopt;
  return due;
}

std::optional<core::epoch_change> change_proposer::due_step() {
  auto by_room = step_by_room();
  if (auto step = step_of_active_change())
    return step;
  return by_room ? by_room : unstored_limits();
}

void change_proposer::tick() {
  if (is_proposing_)
    return;
  // A waiting member proposes nothing, but its status says why it waits.
  auto step = due_step();
  if (!step || !core::votes(cx_.view->at(cx_.me))) {
    propose_at_ms_ = 0;
    return;
  }
  // Voters take turns, because concurrent proposals would conflict and the
  // first voter may be cut off from the majority.
  if (propose_at_ms_ == 0) {
    propose_at_ms_ = cx_.now_ms();
    for (core::member_index m = 0; m < cx_.me; ++m)
      if (core::votes(cx_.view->at(m)) && cx_.may_ask(m))
        propose_at_ms_ += cx_.config.retry_ms;
  }
  if (cx_.now_ms() >= propose_at_ms_)
    propose(std::move(*step));
}

void change_proposer::propose(core::epoch_change step) {
  constexpr std::chrono::seconds keeper_timeout{10};
  is_proposing_ = true;
  epoch_proposal what;
  what.change = std::move(step);
  auto done = [this](const caf::error&) {
    is_proposing_ = false;
    propose_at_ms_ = cx_.now_ms() + 4 * cx_.config.retry_ms;
  };
  auto decided = [this, done](const epoch_outcome& outcome) {
    if (outcome.code != errc::none)
      cx_.node->log->info(
        "slot-mover: cannot advance the cluster change yet: {}", outcome.text);
    done({});
  };
  cx_.self->request(cx_.with.keeper, keeper_timeout, std::move(what))
    .then(decided, done);
}

} // namespace covey
