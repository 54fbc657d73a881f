#include "covey/core/cluster/changes/next_epoch.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/core/cluster/changes/change_placement.hpp"
#include "covey/core/cluster/changes/default_replication.hpp"
#include "covey/core/cluster/changes/described_state.hpp"
#include "covey/core/cluster/changes/given_up.hpp"
#include "covey/core/cluster/changes/join_doubts.hpp"
#include "covey/core/cluster/changes/keyspace_change.hpp"
#include "covey/core/cluster/changes/limit_change.hpp"
#include "covey/core/cluster/changes/partition_founding.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/changes/place_change.hpp"
#include "covey/core/cluster/changes/room.hpp"
#include "covey/core/cluster/changes/room_change.hpp"
#include "covey/core/cluster/changes/scaling_change.hpp"
#include "covey/core/cluster/changes/split_change.hpp"
#include "covey/core/cluster/changes/vacancies.hpp"
#include "covey/core/cluster/changes/version_change.hpp"
#include "covey/core/cluster/ring/releases.hpp"
#include "covey/core/cluster/ring/ring.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

namespace covey::core {

namespace {

constexpr const char* too_many_replicas_move
  = "too many replicas of one slot would change at once; change fewer "
    "members, racks, weights or replicas at a time";

/// Makes the changes to `next`; each returns what is wrong, or nothing.
class changer {
public:
  explicit changer(const epoch& from)
    : next(from), before_(from.id), was_lost_(from.lost.size()) {
    ++next.id.number;
  }

  std::string operator()(const add_member& x) {
    joiner_format = x.format;
    auto error = admit(x.who, x.place);
    if (!error.empty())
      return error;
    if (!x.is_batched)
      next.changes.push_back({change_kind::join, x.who.id, {}, 0, next.id});
    return x.is_batched && !can_join({x.who.id}) ? too_many_replicas_move : "";
  }

  std::string operator()(const leave_member& x) {
    return part(x.id, change_kind::leave);
  }

  std::string operator()(const remove_member& x) {
    if (drop_if_waiting(x.id))
      return {};
    auto error = give_up(x.id);
    if (!error.empty())
      return error;
    next.changes.push_back({change_kind::remove, x.id, {}, 0, next.id});
    take_over(next);
    return {};
  }

  std::string operator()(const replace_member& x) {
    joiner_format = x.format;
    if (drop_if_waiting(x.old))
      return admit(x.who, x.place);
    auto error = give_up(x.old);
    if (error.empty())
      error = admit(x.who, x.place);
    if (!error.empty())
      return error;
    find(x.who.id)->is_autoscaled = find(x.old)->is_autoscaled;
    next.changes.push_back({change_kind::replace, x.who.id, x.old, 0, next.id});
    take_over(next);
    return {};
  }

  std::string operator()(const change_members& x) {
    for (const auto& id : x.ids) {
      auto error
        = x.what == change_members::verb::leave    ? (*this)(leave_member{id})
          : x.what == change_members::verb::remove ? (*this)(remove_member{id})
                                                   : (*this)(cancel_change{id});
      if (!error.empty())
        return error;
    }
    return x.ids.empty() ? "no member was specified" : "";
  }

  std::string operator()(const hold_joins& x) {
    auto was_held = std::exchange(next.holds_joins, x.holds);
    // No member would start a doubtful join.
    if (!x.holds && !doubtful_joins(next).empty()) {
      start_joins all;
      for (auto m : waiting_members(next))
        all.ids.push_back(next.members[m].id);
      return next.changes.empty() ? (*this)(all)
                                  : "another change is in progress; repeat the "
                                    "command once it has finished";
    }
    if (was_held != x.holds)
      return {};
    return x.holds ? "joins are already held"
                   : "joins are not held; new members join automatically";
  }

  std::string operator()(const start_joins& x) {
    // A queued batch would start later, when its members may be down.
    if (next.holds_joins || !next.changes.empty())
      return "joins are held, or another change is in progress";
    std::set<uuid> wanted{x.ids.begin(), x.ids.end()};
    std::vector<uuid> ids;
    for (auto m : waiting_members(next))
      if (wanted.count(next.members[m].id) != 0)
        ids.push_back(next.members[m].id);
    if (ids.empty())
      return "none of these members is waiting to join";
    while (ids.size() > 1 && !can_join(ids))
      ids.resize(ids.size() / 2);
    next.changes = joins_of(ids);
    return {};
  }

  std::string operator()(const set_weight& x) {
    drop_share_change(next, x.id);
    auto* m = find(x.id);
    if (m == nullptr)
      return unknown(x.id);
    if (auto error = need_up(*m); !error.empty())
      return error;
    if (m->weight == x.weight)
      return "member " + m->name + " already has weight "
             + std::to_string(x.weight);
    next.changes.push_back({change_kind::weight, x.id, {}, x.weight, next.id});
    return {};
  }

  std::string operator()(const set_addresses& x) {
    auto changed = false;
    for (const auto& where : x.moved) {
      auto* m = find(where.id);
      if (m == nullptr)
        return unknown(where.id);
      // Whoever was there is elsewhere or gone: it tells when it is back. Until
      // then it has an address that is free.
      for (auto& other : next.members)
        if (other.host == where.host && other.port == where.port) {
          other.host = m->host;
          other.port = m->port;
        }
      changed = changed || m->host != where.host || m->port != where.port;
      m->host = where.host;
      m->port = where.port;
    }
    return changed ? std::string{} : "the members already have these addresses";
  }

  std::string operator()(const begin_votes_anew&) {
    return {};
  }

  std::string operator()(const finish_change& x) {
    if (auto error = need_under_way(x.id, x.since); !error.empty())
      return error;
    auto behind = left_behind(next);
    apply_first_change(next);
    restart_first_change(next);
    next.lost = std::move(behind);
    return {};
  }

  std::string operator()(const make_way& x) {
    if (auto error = need_under_way(x.id, x.since); !error.empty())
      return error;
    if (!can_make_way(cluster_view{std::make_shared<const epoch>(next)})
        || !put_removal_first(next))
      return "wait for the current change to finish first";
    restart_first_change(next);
    // With one member less there may be too few once others leave as well: who
    // joins comes before them.
    std::stable_partition(next.changes.begin()
                            + static_cast<ptrdiff_t>(end_of_batch(next)),
                          next.changes.end(), [](const member_change& c) {
                            return c.kind == change_kind::join;
                          });
    return {};
  }

  std::string operator()(const cancel_change& x) {
    if (drop_if_waiting(x.id))
      return {};
    auto i = std::find_if(next.changes.begin(), next.changes.end(),
                          [&](const member_change& c) {
                            return c.member == x.id;
                          });
    if (i == next.changes.end())
      return x.id.high == 0 ? "the keyspace has no pending replication change, "
                              "split, merge or removal"
             : find(x.id) == nullptr
               ? unknown(x.id)
               : "member " + find(x.id)->name + " has no pending change";
    if (i->kind == change_kind::recover)
      return "member " + find(x.id)->name
             + " was removed by force, which cannot be undone";
    auto c = *i;
    auto under_way
      = static_cast<size_t>(i - next.changes.begin()) < end_of_batch(next);
    if (auto error = need_whole(c, under_way); !error.empty())
      return error;
    next.changes.erase(i);
    if (under_way)
      restart_first_change(next);
    if (c.kind == change_kind::replication)
      return {};
    auto& m = *find(c.member);
    if (m.state == member_state::joining)
      m.state = member_state::removed;
    else
      m.state = member_state::up;
    if (c.kind == change_kind::replace)
      find(c.other)->state = member_state::up;
    return {};
  }

  std::string operator()(const force_generation& x) {
    for (auto& id : x.survivors) {
      auto* m = find(id);
      if (m == nullptr)
        return unknown(id);
      if (!votes(*m))
        return "member " + m->name
               + " holds no data of its own; the surviving members must hold "
                 "data";
    }
    next.changes.clear();
    ++next.id.generation;
    for (auto& m : next.members) {
      auto survives = std::find(x.survivors.begin(), x.survivors.end(), m.id)
                      != x.survivors.end();
      if (!survives && holds_slots(m))
        next.lost.push_back(m.id);
      m.state = survives ? member_state::up : member_state::removed;
    }
    if (next.lost.size() == was_lost_)
      return "no member would be removed; name the permanently lost members";
    next.changes.push_back(
      {change_kind::recover, next.lost.back(), {}, 0, next.id});
    sort_lost();
    accept_partition_loss(next);
    return {};
  }

  std::string operator()(const accept_loss& x) {
    // Voters that were restored from old copies are lost to their partitions,
    // although they remain members.
    if (x.members.empty()
        && std::any_of(next.keyspaces.begin(), next.keyspaces.end(),
                       [](const keyspace& k) {
                         return k.instance != 0;
                       })) {
      accept_partition_loss(next);
      return {};
    }
    if (next.changes.empty())
      return "no membership change is in progress, so no slot is waiting for "
             "data";
    for (auto& id : x.members) {
      if (find(id) == nullptr)
        return unknown(id);
      next.lost.push_back(id);
    }
    sort_lost();
    accept_partition_loss(next);
    return next.lost.size() == was_lost_
             ? "the current change is not waiting for any of these members"
             : std::string{};
  }

  std::string operator()(const order_scaling& x) {
    auto error = change(next, x);
    return error.empty() && x.what.what == scaling::retire
             ? part(x.what.member, change_kind::leave)
             : error;
  }

  std::string operator()(const found_keyspace&) const {
    return std::any_of(next.keyspaces.begin(), next.keyspaces.end(),
                       awaits_founding)
             ? std::string{}
             : "all linearizable keyspaces have been created";
  }

  std::string operator()(const replace_voter& x) {
    auto* m = find(x.id);
    if (m == nullptr)
      return unknown(x.id);
    if (m->voter == x.voter)
      return "member " + m->name + " already has this voter ID";
    m->voter = x.voter;
    return {};
  }

  std::string operator()(const access_change& x) {
    auto before = next.access;
    auto error = apply_change(next.access, x);
    retire_secrets(before, next.access, x.what != access_change::verb::replace);
    return error;
  }

  std::string operator()(const change_settings& x) {
    for (const auto& [name, value] : x.values)
      if (value.empty())
        next.settings.erase(name);
      else
        next.settings[name] = value;
    return {};
  }

  std::string operator()(const change_set& x) {
    if (x.base && *x.base != description_hash(next))
      return "the cluster's keyspaces, users or settings were changed "
             "meanwhile; run the command again";
    std::string error;
    for (size_t i = 0; i < x.parts.size() && error.empty(); ++i)
      error = run(x.parts[i]);
    return error;
  }

  /// `any` is a variant of changes.
  template <class Variant>
  std::string run(const Variant& any) {
    return std::visit(
      [this](const auto& x) {
        if constexpr (std::is_invocable_v<changer&, decltype(x)>)
          return (*this)(x);
        else
          return core::change(next, x);
      },
      any);
  }

  epoch next;
  /// The newest format that an admitted member reads.
  uint32_t joiner_format = newest_epoch_format;

private:
  std::vector<member_change> joins_of(const std::vector<uuid>& ids) const {
    std::vector<member_change> result;
    result.reserve(ids.size());
    for (const auto& id : ids)
      result.push_back({change_kind::join, id, {}, 0, next.id});
    return result;
  }

  /// Whether preference lists have room for these members to join at once.
  bool can_join(const std::vector<uuid>& ids) const {
    auto trial = next;
    trial.changes = joins_of(ids);
    trial.lost.clear();
    return !validate(trial).empty() || !moves_too_much(trial);
  }

  /// A waiting member has no data, so it is removed without a change.
  bool drop_if_waiting(const uuid& id) {
    auto* m = find(id);
    if (m == nullptr || m->state != member_state::joining || has_change(id))
      return false;
    m->state = member_state::removed;
    return true;
  }

  bool has_change(const uuid& id) const {
    return std::any_of(next.changes.begin(), next.changes.end(),
                       [&](const member_change& c) {
                         return c.member == id || c.other == id;
                       });
  }

  void sort_lost() {
    auto& xs = next.lost;
    std::sort(xs.begin(), xs.end());
    xs.erase(std::unique(xs.begin(), xs.end()), xs.end());
  }

  static std::string unknown(const uuid& id) {
    return "no member has id " + to_string(id)
           + "; run 'covey members' to list the members";
  }

  member* find(const uuid& id) {
    auto i = next.find_member(id);
    return i ? &next.members[*i] : nullptr;
  }

  std::string need_under_way(const uuid& id, const epoch_id& since) const {
    if (next.changes.empty() || next.changes.front().member != id)
      return "no change to member " + to_string(id) + " is in progress";
    if (next.changes.front().since != since)
      return "a different change to member " + to_string(id)
             + " is in progress";
    return {};
  }

  /// Whoever is done without lacks what was written, and so may those who have
  /// not copied it yet: neither may count as a home again.
  std::string need_whole(const member_change& c, bool under_way) {
    auto gone = given_up(next, c);
    if (next.lost.empty()
        || (!under_way && !(gone && lost_members(next)[*gone])))
      return {};
    if (c.kind == change_kind::replication)
      return "the change cannot be cancelled after data loss was accepted, "
             "because reads would miss recent writes; let it finish";
    const auto& name = find(c.member)->name;
    return "the change to member " + name
           + " cannot be cancelled after data loss was accepted, because reads "
             "would miss recent writes; let it finish, or, if "
           + name + " is permanently lost, use 'covey remove'";
  }

  std::string need_up(const member& m) const {
    if (m.state == member_state::up && !has_change(m.id))
      return {};
    if (m.state == member_state::removed)
      return "member " + m.name + " was removed";
    return "member " + m.name
           + " already has a pending change; wait for it to finish or cancel "
             "it";
  }

  /// Also somebody who is being changed may die, once.
  std::string give_up(const uuid& id) {
    auto* m = find(id);
    if (m == nullptr)
      return unknown(id);
    auto i = next.find_member(id);
    if (m->state == member_state::removed || given_up_since(next, 0).count(*i))
      return need_up(*m);
    m->state = member_state::leaving;
    return {};
  }

  std::string admit(const member& who, const std::optional<vacancy>& place) {
    // An id that comes back would bring old votes and old data with it.
    if (auto* known = find(who.id))
      return "id " + to_string(who.id) + " has already been used by member "
             + known->name + "; a new member needs a new id";
    auto vacant = place && place->in == before_ && is_vacant(next, place->gone);
    auto* at = vacant ? find(place->gone) : nullptr;
    if (at == nullptr)
      at = &next.members.emplace_back();
    *at = who;
    at->state = member_state::joining;
    at->is_autoscaled = fulfils_order(next, who);
    return {};
  }

  std::string part(const uuid& id, change_kind kind) {
    drop_share_change(next, id);
    auto* m = find(id);
    if (m == nullptr)
      return unknown(id);
    if (auto error = need_up(*m); !error.empty())
      return error;
    m->state = member_state::leaving;
    next.changes.push_back({kind, id, {}, 0, next.id});
    return {};
  }

  epoch_id before_;
  size_t was_lost_;
};

changed_epoch refused_change(const epoch& from, const epoch_change& change,
                             std::string error) {
  const auto* alter = std::get_if<alter_keyspace>(&change);
  return {std::nullopt, std::move(error),
          alter != nullptr && changes_nothing(from, *alter)};
}

} // namespace

changed_epoch draft_next(const epoch& from, const epoch_change& change) {
  changer with{from};
  if (auto error = with.run(change); !error.empty())
    return refused_change(from, change, std::move(error));
  return {std::move(with.next), {}};
}

changed_epoch make_next(const epoch& from, const epoch_change& change,
                        const cluster_space& space) {
  changer with{from};
  if (auto error = with.run(change); !error.empty())
    return refused_change(from, change, std::move(error));
  drop_unused_places(from, with.next);
  turn_places_on(from, with.next);
  drop_planned_shares(with.next);
  if (auto needed = std::max(with.next.version, oldest_cluster_version);
      with.joiner_format < needed)
    return {std::nullopt,
            "the joining node runs an older version than the cluster version "
              + release_of(needed) + "; upgrade the node first"};
  changed_epoch result;
  auto problems = validate(with.next);
  auto check_homes = [&](const epoch& step) {
    auto forced = std::holds_alternative<force_generation>(change);
    auto error
      = problems.empty() && !forced ? lacks_more(from, step) : std::string{};
    if (!error.empty())
      problems.push_back(std::move(error));
  };
  check_homes(with.next);
  // Every epoch on the way has to hold all keyspaces, not only the last one.
  for (auto step = with.next; problems.empty() && !step.changes.empty();) {
    if (moves_too_much(step)) {
      problems.emplace_back(too_many_replicas_move);
      break;
    }
    apply_first_change(step);
    problems = validate(step);
    check_homes(step);
  }
  if (!problems.empty()) {
    result.error = problems.front();
    return result;
  }
  if (auto refusal = place_changes(from, change, space, with.next))
    return std::move(*refusal);
  found_partitions(with.next, space);
  note_changed_partitions(from, with.next);
  count_cache_placement(from, with.next);
  COVEY_CHECK(continues(from, with.next));
  result.next = std::move(with.next);
  return result;
}

std::vector<member_index> must_adopt_first(const epoch& from, const epoch& to,
                                           member_index learner) {
  std::vector<member_index> heirs;
  if (to.members[learner].state != member_state::removed)
    return heirs;
  size_t voters = 0;
  size_t remaining = 0;
  for (size_t i = 0; i < from.members.size(); ++i) {
    voters += votes(from.members[i]) ? 1 : 0;
    if (!votes(to.members[i]))
      continue;
    remaining += votes(from.members[i]) ? 1 : 0;
    heirs.push_back(static_cast<member_index>(i));
  }
  if (2 * remaining > voters)
    heirs.clear();
  return heirs;
}

} // namespace covey::core
