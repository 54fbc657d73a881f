#include "covey/core/cluster/rebalancing/move_view.hpp"

#include "covey/core/base/planted.hpp"
#include "covey/core/cluster/changes/replication_change.hpp"

namespace covey::core {

namespace {

bool was_replica(const preference_list& list, member_index m) {
  const auto* at = std::find(list.begin(), list.begin() + list.homes, m);
  auto i = static_cast<uint32_t>(at - list.begin());
  return i < list.homes && contains(list.before, i);
}

/// Whether `m` can be asked, and refuses writes planned before the change.
bool is_fenced_source(const move_view& x, member_index m) {
  return x.may_ask(m)
         && x.liveness->moving(m).adopted >= x.view->change()->since.number;
}

slot_sources replication_sources(const move_view& x,
                                 const preference_list& list) {
  auto when = [&x](member_index m) {
    if (x.moves.gone.count(m) != 0)
      return answers::never;
    // A replica that lacks writes cannot vouch for the slot's contents.
    auto is_whole = !x.liveness->catching_up(m) && x.lost_disks.count(m) == 0;
    return is_whole && is_fenced_source(x, m) ? answers::now : answers::later;
  };
  const auto& now = x.view->epoch();
  slot_sources result;
  result.members = sources_of_replication(list, now.members, x.me,
                                          {!now.lost.empty(), when});
  result.read = was_replica(list, x.me) ? 0 : 1;
  // A member waits only for one with a lower index, so there is no deadlock.
  auto first = forerunner(list, now.members, x.me);
  if (!first || result.members.empty() || x.moves.awaited.count(*first) == 0
      || x.connected.count(*first) == 0
      || x.liveness->state_of(*first) == health::down
      || x.lost_disks.count(*first) != 0)
    return result;
  auto ready
    = x.liveness->moving(*first).copied == x.view->change()->since.number;
  if (!ready && x.liveness->disk_full(*first))
    return result;
  if (!ready || !x.may_ask(*first))
    return {{}, true, 0};
  result.members.insert(result.members.begin(), *first);
  return result;
}

/// The sources without those of a handover (core/cluster/changes/handover.hpp).
slot_sources copy_sources(const move_view& x, const group_slot& what,
                          bool in_doubt) {
  auto list = x.replicas_of(what);
  if (x.view->change()->kind == change_kind::replication)
    return in_doubt ? slot_sources{} : replication_sources(x, list);
  auto outgoing = x.gained.at(what);
  if (is_planted(x.defect, source_defect::copy_from_any)) {
    for (uint32_t i = 0; i < list.homes; ++i)
      if (contains(list.before, i) && list[i] != outgoing && x.may_ask(list[i]))
        return {{list[i]}};
    return {};
  }
  if (outgoing && x.moves.removed.count(*outgoing) == 0
      && x.lost_disks.count(*outgoing) == 0) {
    if (x.may_ask(*outgoing))
      return {{*outgoing}};
    // It may have more than the others, so wait while it is only slow.
    if (x.liveness->state_of(*outgoing) != health::down)
      return {};
  }
  auto when = [&](member_index m) {
    // A disk in doubt is gossiped as catching up, and only refuses to be read.
    // A full node would never finish catching up on its hints.
    auto may_lack_data
      = x.lost_disks.count(m) != 0
        || (x.liveness->catching_up(m) && !x.liveness->disk_full(m));
    if (m != outgoing && !may_lack_data && is_fenced_source(x, m))
      return answers::now;
    return x.moves.gone.count(m) != 0 ? answers::never : answers::later;
  };
  auto result = sources_without(list, x.view->epoch().members, x.me, when);
  if (is_planted(x.defect, source_defect::copy_from_one) && !result.empty())
    result.resize(1);
  return {result, false, 1};
}

} // namespace

bool move_view::adopt(std::shared_ptr<const cluster_view> next) {
  auto before = std::exchange(view, std::move(next));
  auto old = std::exchange(moves, moves_of(*view));
  rings.clear();
  for (const auto& ks : view->keyspaces())
    rings[ks.group] = &ks.homes();
  const auto* change = view->change();
  if (change != nullptr && before && before->change() != nullptr
      && change->since == before->change()->since
      && view->epoch().lost == before->epoch().lost
      && moves.handovers == old.handovers
      && (moves.gone == old.gone || change->kind != change_kind::replication))
    return true;
  gained.clear();
  copied_keyspaces.clear();
  for (const auto& ks : view->keyspaces())
    if (!ks.is_linearizable())
      copied_keyspaces[ks.group].push_back(ks.id);
  for (const auto& [group, plan] : moves.by_group)
    for (const auto& x : plan)
      if (x.to == me && copied_keyspaces.count(group) != 0)
        gained[{group, x.slot}] = x.displaced;
  if (auto own = moves.handovers.find(me); own != moves.handovers.end())
    for (const auto& [what, from] : own->second)
      if (copied_keyspaces.count(what.group) != 0)
        gained.try_emplace(what);
  return false;
}

preference_list move_view::replicas_of(const group_slot& what) const {
  auto i = rings.find(what.group);
  return i == rings.end() ? preference_list{} : i->second->at(what.slot);
}

slot_sources move_view::sources_of(const group_slot& what,
                                   bool in_doubt) const {
  auto own = moves.handovers.find(me);
  if (own == moves.handovers.end() || own->second.count(what) == 0)
    return copy_sources(*this, what, in_doubt);
  slot_sources result;
  auto& from = result.members;
  if (!was_replica(replicas_of(what), me)) {
    result = copy_sources(*this, what, in_doubt);
    if (from.empty())
      return result;
  }
  // The additional sources are only compared, once they refuse older epochs.
  result.read = std::min(result.read, from.size());
  for (auto m : own->second.at(what)) {
    if (std::find(from.begin(), from.end(), m) != from.end())
      continue;
    if (!is_fenced_source(*this, m))
      return {};
    from.push_back(m);
  }
  return result;
}

} // namespace covey::core
