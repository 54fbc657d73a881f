#include "covey/core/cluster/rebalancing/move_plan.hpp"

#include "covey/core/cluster/changes/given_up.hpp"
#include "covey/core/cluster/changes/handover.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/changes/replication_change.hpp"

#include <algorithm>
#include <array>

namespace covey::core {

namespace {

/// Some homes of one slot. There are thousands of slots, so that it takes no
/// memory of its own.
struct few_homes {
  std::array<member_index, ring::max_homes> members{};
  uint32_t size = 0;
};

/// Homes of `x` that are none of `y`.
few_homes only_in(const preference_list& x, const preference_list& y) {
  few_homes result;
  for (uint32_t i = 0; i < x.homes; ++i)
    if (!y.is_home(x[i]))
      result.members[result.size++] = x[i];
  return result;
}

/// Whether what `from` has is all that `to` needs. A home of another data
/// centre knows nothing of the quorums in that of `to`, if there are any.
bool can_follow(member_index to, member_index from,
                const preference_list& before,
                const std::vector<member>& members) {
  auto near = [&](member_index m) {
    return members[m].data_centre == members[to].data_centre;
  };
  return near(from)
         || std::none_of(before.begin(), before.begin() + before.homes, near);
}

void plan_handovers(const placed_keyspace& ks, const epoch& x,
                    moves_under_way& out) {
  auto gone = out.gone;
  for (const auto& id : x.lost)
    if (auto m = x.find_member(id))
      gone.insert(*m);
  for (uint32_t i = 0; i < slot_count; ++i) {
    auto slot = static_cast<uint16_t>(i);
    auto list = ks.at(slot);
    for (uint32_t j = 0; list.moves() && j < list.homes; ++j) {
      if (!contains(list.after, j) || gone.count(list[j]) != 0)
        continue;
      auto from = handover_sources(list, x.members, list[j], gone);
      if (ks.replication.per_data_centre.empty())
        for (auto m : local_survivors(list, x.members, list[j], gone))
          if (std::find(from.begin(), from.end(), m) == from.end())
            from.push_back(m);
      if (from.empty())
        continue;
      out.handovers[list[j]][{ks.group, slot}] = std::move(from);
      out.awaited.insert(list[j]);
    }
  }
}

} // namespace

std::vector<slot_move> plan_moves(const ring& before, const ring& after,
                                  const std::vector<member>& members) {
  std::vector<slot_move> result;
  for (uint32_t i = 0; i < slot_count; ++i) {
    auto slot = static_cast<uint16_t>(i);
    if (before.at(slot).homes == 0
        || same_homes(before.at(slot), after.at(slot)))
      continue;
    auto comes = only_in(after.at(slot), before.at(slot));
    auto goes = only_in(before.at(slot), after.at(slot));
    if (before.at(slot).homes < after.at(slot).homes)
      goes.size = 0;
    for (uint32_t j = 0; j < comes.size; ++j) {
      slot_move x;
      x.slot = slot;
      x.to = comes.members[j];
      if (j < goes.size
          && can_follow(x.to, goes.members[j], before.at(slot), members))
        x.displaced = goes.members[j];
      result.push_back(x);
    }
  }
  return result;
}

move_counts count_moves(const std::vector<slot_move>& plan) {
  move_counts result;
  for (const auto& x : plan)
    ++result[{x.displaced, x.to}];
  return result;
}

std::vector<member_index>
sources_without(const preference_list& homes,
                const std::vector<member>& members, member_index to,
                const std::function<answers(member_index)>& when) {
  std::vector<member_index> result;
  std::vector<member_index> far;
  // Homes in the data centre of `to`: before, after, and those away for now.
  uint32_t near_before = 0;
  uint32_t near_after = 0;
  uint32_t near_away = 0;
  for (uint32_t i = 0; i < homes.homes; ++i) {
    auto near = members[homes[i]].data_centre == members[to].data_centre;
    near_after += near && contains(homes.after, i) ? 1 : 0;
    if (!contains(homes.before, i))
      continue;
    near_before += near ? 1 : 0;
    auto answer = when(homes[i]);
    near_away += near && answer == answers::later ? 1 : 0;
    if (answer == answers::now)
      (near ? result : far).push_back(homes[i]);
  }
  // As many as there were before some were lost.
  auto whole = std::max(count(homes.before), count(homes.after));
  if (count(homes.before) < whole)
    near_before = near_after;
  // With a majority of n there are n/2 left at most. One home more in a data
  // centre may lack something: every majority there has another.
  auto needed_near = near_before - near_before / 2;
  if (result.size() < needed_near && near_away > 0 && near_after <= near_before)
    return {};
  auto needed = std::min(count(homes.before), whole - whole / 2);
  result.insert(result.end(), far.begin(), far.end());
  if (result.size() < needed)
    return {};
  result.resize(needed);
  return result;
}

bool is_fenced(const ring& before, const ring& after,
               const std::function<bool(member_index)>& adopted,
               const std::set<member_index>& gone) {
  for (uint32_t i = 0; i < slot_count; ++i) {
    auto slot = static_cast<uint16_t>(i);
    auto homes = before.at(slot);
    if (same_homes(homes, after.at(slot)))
      continue;
    uint32_t yes = 0;
    uint32_t others = 0;
    for (uint32_t j = 0; j < homes.homes; ++j) {
      yes += adopted(homes[j]) ? 1 : 0;
      others += gone.count(homes[j]) == 0 ? 1 : 0;
    }
    // Lost ones count, though they are in no list.
    auto n = std::max(homes.homes, before.replicas());
    if (yes < std::min(n - n / 2, others))
      return false;
  }
  return true;
}

moves_under_way moves_of(const cluster_view& view) {
  moves_under_way result;
  const auto* change = view.change();
  if (change == nullptr)
    return result;
  result.gone = given_up_since(view.epoch(), 0);
  auto lost = lost_members(view.epoch());
  // A change that can yield to the removal of a lost member must do so. If it
  // ended first, that member would count as a replica again without its data.
  if (!result.gone.empty() && can_make_way(view))
    for (auto m : result.gone)
      lost[m] = false;
  auto behind = left_behind(view);
  auto when = [&gone = result.gone](member_index m) {
    return gone.count(m) != 0 ? answers::never : answers::later;
  };
  for (const auto& ks : view.keyspaces())
    if (ks.slots->moves() && result.by_group.count(ks.group) == 0) {
      auto& moves = result.by_group[ks.group];
      const auto& members = view.epoch().members;
      moves = change->kind == change_kind::replication
                ? plan_replication(*ks.slots->before, *ks.slots->after, members,
                                   {!view.epoch().lost.empty(), when})
                : plan_moves(*ks.slots->before, *ks.slots->after, members);
      for (const auto& x : moves)
        if (!lost[x.to] && behind.count(x.to) == 0)
          result.awaited.insert(x.to);
      if (change->kind != change_kind::replication)
        plan_handovers(ks, view.epoch(), result);
    }
  for (const auto& c : active_batch(view.epoch()))
    if (c.kind == change_kind::leave)
      result.awaited.insert(view.member_of(c.member).value());
    else if (auto m = given_up(view.epoch(), c))
      result.removed.insert(*m);
  return result;
}

bool may_end(const cluster_view& view, const moves_under_way& moves,
             const std::function<move_state(member_index)>& told) {
  const auto* change = view.change();
  if (change == nullptr)
    return false;
  auto since = change->since.number;
  auto done = std::all_of(moves.awaited.begin(), moves.awaited.end(),
                          [&](member_index m) {
                            return told(m).copied == since;
                          });
  std::set<const slot_group*> seen;
  for (const auto& ks : view.keyspaces())
    if (done && ks.slots->moves() && seen.insert(ks.slots.get()).second)
      done = is_fenced(
        *ks.slots->before, *ks.slots->after,
        [&](member_index m) {
          return told(m).adopted >= since;
        },
        moves.gone);
  return done
         && partition_placement{view}.all_partitions_have([&](member_index m) {
              return told(m).configured == view.id().number;
            });
}

bool has_to_make_way(const cluster_view& view, const moves_under_way& moves,
                     const std::function<move_state(member_index)>& told) {
  const auto* change = view.change();
  // The sooner there are as many replicas again as were asked for, the better.
  if (change->kind == change_kind::replication && !moves.gone.empty())
    return can_make_way(view);
  return std::any_of(moves.awaited.begin(), moves.awaited.end(),
                     [&](member_index m) {
                       return moves.gone.count(m) != 0
                              && told(m).copied != change->since.number;
                     })
         && can_make_way(view);
}

} // namespace covey::core
