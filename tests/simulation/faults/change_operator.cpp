#include "covey/tests/simulation/faults/change_operator.hpp"

#include "covey/tests/simulation/faults/epoch_operator.hpp"

#include <utility>

namespace covey::simulation {

namespace {

/// Each takes some seconds to finish.
constexpr size_t max_queued_changes = 2;
constexpr int start_attempts = 20;
constexpr uint32_t max_added_keyspaces = 4;

std::optional<feature> feature_of_change(core::change_kind x) {
  switch (x) {
    case core::change_kind::join:
      return feature::join;
    case core::change_kind::leave:
      return feature::decommission;
    case core::change_kind::weight:
      return feature::weight;
    case core::change_kind::replication:
      return feature::replication;
    default:
      return std::nullopt;
  }
}

} // namespace

feature feature_of(core::conflict_policy x) {
  switch (x) {
    case core::conflict_policy::siblings:
      return feature::siblings;
    case core::conflict_policy::lww:
      return feature::lww;
    case core::conflict_policy::mergeable:
      return feature::mergeable;
    default:
      return feature::linearizable;
  }
}

change_operator::change_operator(sim_net& net, sim_cluster& cluster,
                                 member_operator& members,
                                 std::deque<scratch_keyspace>& scratch,
                                 const feature_set& drawn)
  : net_(net), cluster_(cluster), members_(members), scratch_(scratch) {
  for (auto x : drawn)
    if (dimension_of(x) == dimension::change && x != feature::purge)
      kinds_.push_back(x);
}

void change_operator::act() {
  members_.look_after();
  members_.hurry_joins();
  for (auto& x : scratch_)
    x.recreate();
  if (!kinds_.empty() && net_.chance(10))
    request(kinds_[net_.random()() % kinds_.size()]);
}

void change_operator::begin_period() {
  std::vector<feature> lasting;
  for (auto x : kinds_)
    if (x >= feature::replication && x <= feature::decommission)
      lasting.push_back(x);
  for (int i = 0; i < start_attempts && !lasting.empty()
                  && cluster_.newest_view()->change() == nullptr;
       ++i) {
    if (i % 5 == 0)
      request(lasting[net_.random()() % lasting.size()]);
    net_.run_for(std::chrono::milliseconds{100});
    members_.look_after();
    members_.hurry_joins();
  }
}

void change_operator::request(feature what) {
  auto view = cluster_.newest_view();
  const auto& known = view->epoch();
  if (what == feature::empty_keyspace || what == feature::remove_keyspace) {
    scratch_[net_.random()() % scratch_.size()].reset(
      what == feature::remove_keyspace);
  } else if (what == feature::cancel) {
    cancel(known);
  } else if (what == feature::add_keyspace) {
    core::add_keyspace added;
    added.what = *known.find_keyspace(siblings_keyspace);
    added.what.name = "added" + std::to_string(added_++ % max_added_keyspaces);
    requested_.insert(what);
    propose(added);
  } else if (core::count_changes(known) >= max_queued_changes) {
    return;
  } else if (what == feature::replication) {
    propose(draw_replication(net_, cluster_));
  } else if (what == feature::weight) {
    const auto& who = known.members[net_.random()() % known.members.size()];
    propose(
      core::set_weight{who.id, static_cast<uint32_t>(1 + net_.random()() % 6)});
  } else if (what == feature::join) {
    members_.join();
  } else {
    members_.part();
  }
}

void change_operator::cancel(const core::epoch& known) {
  if (known.changes.empty())
    return;
  requested_.insert(feature::cancel);
  if (known.changes.front().kind == core::change_kind::replication)
    propose(core::cancel_change{known.changes.front().member});
  else
    members_.cancel(known);
}

void change_operator::propose(const core::epoch_change& what) {
  if (auto node = cluster_.pick_serving())
    cluster_.propose(*node, what);
}

void change_operator::cover(const feature_set& policies,
                            const feature_set& faults, coverage& out) {
  auto together = std::exchange(requested_, {});
  auto view = cluster_.newest_view();
  if (const auto* change = view->change())
    if (auto x = feature_of_change(change->kind))
      together.insert(*x);
  together.insert(policies.begin(), policies.end());
  together.insert(faults.begin(), faults.end());
  out.note(together);
  // A reset concerns the policy of only one keyspace.
  for (const auto& x : scratch_)
    for (auto removes : {false, true})
      if (x.is_resetting(removes)) {
        auto reset
          = removes ? feature::remove_keyspace : feature::empty_keyspace;
        out.note({feature_of(x.policy()), reset});
        for (auto fault : faults)
          out.note({fault, reset});
      }
}

} // namespace covey::simulation
