// Whom the slot mover reads a slot from that this node gains.

#include "covey/actors/cluster/slot_mover.hpp"
#include "covey/core/cluster/changes/replication_change.hpp"

#include <algorithm>

namespace covey {

namespace {

/// None if there is no such group any more.
core::preference_list homes_of(const core::cluster_view& view,
                               const core::group_slot& what) {
  for (const auto& ks : view.keyspaces())
    if (ks.group == what.group)
      return ks.at(what.slot);
  return {};
}

bool was_replica(const core::preference_list& list, core::member_index m) {
  for (uint32_t i = 0; i < list.homes; ++i)
    if (list[i] == m)
      return core::contains(list.before, i);
  return false;
}

} // namespace

/// What the planted defect copies from.
std::vector<core::member_index>
slot_mover_state::any_but(const group_slot& what,
                          std::optional<core::member_index> displaced) const {
  auto list = homes_of(*view, what);
  for (uint32_t i = 0; i < list.homes; ++i)
    if ((list.before >> i & 1) != 0 && list[i] != displaced && may_ask(list[i]))
      return {list[i]};
  return {};
}

core::slot_sources
slot_mover_state::former_homes_of(const group_slot& what) const {
  auto list = homes_of(*view, what);
  auto when = [this](core::member_index m) {
    if (moves_.gone.count(m) != 0)
      return core::answers::never;
    // From then on it takes nothing that was planned before: it need not be
    // read to be sure of that.
    // One that lacks something now is no witness of what there was.
    auto knows = told_by(m).adopted >= change().since.number
                 && !liveness->catching_up(m) && lost_.count(m) == 0;
    return knows && may_ask(m) ? core::answers::now : core::answers::later;
  };
  core::slot_sources result;
  // Nor is this node.
  if (node->disk.lost)
    return result;
  auto lossy = !view->epoch().lost.empty();
  result.members = core::sources_of_replication(list, view->epoch().members,
                                                node->self, {lossy, when});
  result.read = was_replica(list, node->self) ? 0 : 1;
  // By the order of members nobody waits for whom it keeps waiting.
  auto first = core::forerunner(list, view->epoch().members, node->self);
  if (!first || result.members.empty() || moves_.awaited.count(*first) == 0
      || links_[*first] == nullptr
      || liveness->state_of(*first) == core::health::down
      || lost_.count(*first) != 0)
    return result;
  auto ready = told_by(*first).copied == change().since.number;
  if (!ready && *first < liveness->members.size()
      && liveness->members[*first].disk_full)
    return result;
  if (!ready || !may_ask(*first))
    return {{}, true, 0};
  result.members.insert(result.members.begin(), *first);
  return result;
}

core::slot_sources slot_mover_state::sources_of(const group_slot& what) const {
  auto own = moves_.handovers.find(node->self);
  if (own == moves_.handovers.end() || own->second.count(what) == 0)
    return copy_sources_of(what);
  core::slot_sources result;
  auto& from = result.members;
  if (!was_replica(homes_of(*view, what), node->self)) {
    result = copy_sources_of(what);
    if (from.empty())
      return result;
  }
  // The additional sources are only compared, once they refuse older epochs.
  result.read = std::min(result.read, from.size());
  for (auto m : own->second.at(what)) {
    if (std::find(from.begin(), from.end(), m) != from.end())
      continue;
    if (!may_ask(m) || told_by(m).adopted < change().since.number)
      return {};
    from.push_back(m);
  }
  return result;
}

core::slot_sources
slot_mover_state::copy_sources_of(const group_slot& what) const {
  if (change().kind == core::change_kind::replication)
    return former_homes_of(what);
  auto displaced = gained_.at(what);
  if (is_planted(config.planted, planted_bug::copy_from_any))
    return {any_but(what, displaced)};
  auto gone = displaced
              && (moves_.removed.count(*displaced) != 0
                  || lost_.count(*displaced) != 0);
  if (displaced && !gone && may_ask(*displaced))
    return {{*displaced}};
  // One that is only slow to answer has more than the others: it is waited for.
  if (displaced && !gone
      && liveness->state_of(*displaced) != core::health::down)
    return {};
  auto when = [&](core::member_index m) {
    // A disk in doubt is gossiped as catching up, and only refuses to be read.
    // A full node would never finish catching up on its hints.
    auto may_lack_data
      = liveness->catching_up(m) && !liveness->members[m].disk_full;
    // Those that are compared only must take nothing of before any more.
    if (m != displaced && may_ask(m) && lost_.count(m) == 0 && !may_lack_data
        && told_by(m).adopted >= change().since.number)
      return core::answers::now;
    return moves_.gone.count(m) != 0 ? core::answers::never
                                     : core::answers::later;
  };
  auto result = core::sources_without(homes_of(*view, what),
                                      view->epoch().members, node->self, when);
  if (is_planted(config.planted, planted_bug::copy_from_one) && !result.empty())
    result.resize(1);
  return {result, false, 1};
}

} // namespace covey
