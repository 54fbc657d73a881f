#include "covey/actors/scaling/balancer.hpp"

#include "covey/actors/node/clock_ms.hpp"
#include "covey/actors/node/cluster_load.hpp"
#include "covey/actors/node/member_features.hpp"
#include "covey/core/cluster/changes/ring_shares.hpp"
#include "covey/messages/status/balance_status.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace covey {

namespace {

constexpr uint64_t balance_round_ms = 10'000;
/// The surveyor reuses a survey for 2 s.
constexpr uint64_t frequent_round_ms = 2'500;
constexpr uint64_t frequent_rounds_for_ms = 20'000;
/// The surveyor and the keeper respond earlier, unless they have restarted.
constexpr auto balance_request_timeout = std::chrono::seconds{10};

} // namespace

uint64_t balancer_state::now_ms() const {
  return clock_ms(self_->clock());
}

core::member_index
balancer_state::planning_member(const core::cluster_view& view) const {
  auto may_plan = [&](core::member_index m) {
    return core::votes(view.at(m))
           && (m == node_->self || node_->cluster.peers[m].up);
  };
  if (auto m = view.member_of(view.epoch().scales.who); m && may_plan(*m))
    return *m;
  for (core::member_index m = 0; m < view.members(); ++m)
    if (may_plan(m))
      return m;
  return node_->self;
}

void balancer_state::tick() {
  auto now = now_ms();
  if (is_waiting_for_reply_ || now < last_round_ms_ + frequent_round_ms)
    return;
  auto view = node_->newest_view();
  if (std::exchange(epoch_, view->id()) != view->id())
    frequent_until_ms_ = now + frequent_rounds_for_ms;
  if (now >= frequent_until_ms_ && now < last_round_ms_ + balance_round_ms)
    return;
  last_round_ms_ = now;
  begin_round(view);
}

void balancer_state::begin_round(const view_ptr& view) {
  const auto& all = view->keyspaces();
  auto has_partitions = std::any_of(all.begin(), all.end(), [](const auto& ks) {
    return ks.instance != 0;
  });
  auto planner = planning_member(*view);
  // The autoscaler needs to know whether data is short of copies.
  auto plans = planner == node_->self
               && (has_partitions || view->epoch().scales.who
                   || core::may_need_other_shares(
                     view->epoch(), cluster_space_of(*node_, *view)));
  if (!plans) {
    history_ = {};
    publish({}, view->at(planner).name);
  }
  if (!plans && lowered_limits().values.empty())
    return;
  is_waiting_for_reply_ = true;
  self_->request(surveyor_, balance_request_timeout, survey_atom::value)
    .then(
      [this, view, plans](const survey_ptr& survey) {
        is_waiting_for_reply_ = false;
        if (survey)
          store_limits(*view, *survey);
        if (survey && plans)
          plan(view, *survey);
      },
      [this](const caf::error&) {
        is_waiting_for_reply_ = false;
      });
}

core::lowered_limits balancer_state::lowered_limits() const {
  const auto& hook = node_->hooks.lowered_limits;
  return hook && allowed_features(*node_).has(core::feature::cluster_limits)
           ? hook()
           : core::lowered_limits{};
}

void balancer_state::store_limits(const core::cluster_view& view,
                                  const cluster_survey& survey) {
  auto own = lowered_limits();
  if (own.values.empty())
    return;
  std::vector<core::cluster_settings> reports;
  for (const auto& m : view.epoch().members) {
    if (!core::holds_slots(m))
      continue;
    auto report = survey.reports.find(core::to_string(m.id));
    if (report == survey.reports.end())
      return;
    const auto& values = report->second.status().cluster_settings();
    reports.emplace_back(values.begin(), values.end());
  }
  epoch_proposal proposal;
  proposal.change = core::highest_limits(own, reports);
  // The next round tries again if the cluster still lacks them.
  self_->request(keeper_, balance_request_timeout, std::move(proposal))
    .then([](const epoch_outcome&) {}, [](const caf::error&) {});
}

void balancer_state::plan(const view_ptr& view, const cluster_survey& survey) {
  // An earlier survey may describe other partitions under the same names.
  if (survey.status.epoch_number() != view->id().number)
    return;
  auto in = balance_input_of(survey, *view, cluster_space_of(*node_, *view));
  history_.update(*view, in, now_ms());
  auto result = core::plan_balance(*view, in);
  wire::BalanceStatus status;
  describe_plan(result, *view, in, status);
  status.set_missing_copy(missing_copy_in(survey));
  auto proposes = result.change || result.adjusts_shares;
  if (proposes && !refusal_.empty())
    status.set_waiting(refusal_);
  publish(std::move(status), node_->me().name);
  if (proposes)
    propose(view, result);
}

void balancer_state::propose(const view_ptr& view,
                             const core::balance_plan& plan) {
  is_waiting_for_reply_ = true;
  epoch_proposal proposal;
  if (plan.change)
    proposal.change = *plan.change;
  else
    proposal.change = core::adjust_ring_shares{};
  self_->request(keeper_, balance_request_timeout, std::move(proposal))
    .then(
      [this, view, plan](const epoch_outcome& outcome) {
        is_waiting_for_reply_ = false;
        auto is_outdated = outcome.before && outcome.before->id != view->id();
        refusal_
          = outcome.code == errc::none || is_outdated ? "" : outcome.text;
        if (outcome.code != errc::none)
          return;
        history_.note_moves(*view, plan, now_ms());
        for (const auto& x : plan.moves)
          if (x.reason != core::move_reason::running)
            node_->log->info(
              "balancer: moves partition {} of keyspace {} ({}): leader {} to "
              "{}{}",
              x.change.partition, x.change.keyspace, core::to_string(x.reason),
              view->at(x.from).name, view->at(x.to).name,
              x.added ? ", with a copy to " + view->at(*x.added).name : "");
      },
      [this](const caf::error&) {
        is_waiting_for_reply_ = false;
      });
}

void balancer_state::publish(wire::BalanceStatus status,
                             const std::string& planner) const {
  status.set_planner(planner);
  *node_->cluster.partition_hosts.balance.lock() = std::move(status);
}

ticked_actor::behavior_type
balancer_state::start(const node_context_ptr& node,
                      const surveyor_actor& surveyor,
                      const epoch_keeper_actor& keeper) {
  node_ = node;
  surveyor_ = surveyor;
  keeper_ = keeper;
  // The versions that a node has stored for its peers may be out of date.
  last_round_ms_ = now_ms();
  return {[this](tick_atom) {
    tick();
  }};
}

ticked_actor::behavior_type
balancer(ticked_actor::stateful_pointer<balancer_state> self,
         const node_context_ptr& node, const surveyor_actor& surveyor,
         const epoch_keeper_actor& keeper) {
  return self->state.start(node, surveyor, keeper);
}

} // namespace covey
