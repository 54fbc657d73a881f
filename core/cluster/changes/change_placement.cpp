#include "covey/core/cluster/changes/change_placement.hpp"

#include "covey/core/cluster/changes/disk_relief.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/changes/ring_shares.hpp"
#include "covey/core/cluster/changes/room.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace covey::core {

namespace {

/// While all data together is below this part of every disk's room, replicas
/// simply follow the ring.
constexpr double negligible_fill = 0.01;

bool is_space_plentiful(const epoch& x, const cluster_space& space) {
  auto bytes = space.disk_ratio * static_cast<double>(space.total_bytes());
  for (member_index m = 0; m < x.members.size(); ++m)
    if (auto disk = space.disk_of(m);
        disk.capacity != 0 && x.members[m].state != member_state::removed
        && bytes > negligible_fill * static_cast<double>(disk.room))
      return false;
  return true;
}

/// The old and the new members.
std::map<member_index, member_index> replacements_in(const epoch& x) {
  std::map<member_index, member_index> result;
  for (const auto& c : x.changes)
    if (c.kind == change_kind::replace)
      result[x.find_member(c.other).value()] = x.find_member(c.member).value();
  return result;
}

/// A replacement starts before it has gossiped, so its request tells its room.
/// Without that, its disk is assumed to be as large as any, and `room_watch`
/// has the change planned again if it is not.
cluster_space with_joining_disks(const epoch& x, const epoch_change& request,
                                 cluster_space space) {
  if (space.disks.empty())
    return space;
  uint64_t largest = 0;
  for (const auto& disk : space.disks)
    largest = std::max(largest, disk.capacity);
  space.disks.resize(x.members.size());
  const auto* replacement = std::get_if<replace_member>(&request);
  for (member_index m = 0; m < x.members.size(); ++m) {
    auto& disk = space.disks[m];
    if (x.members[m].state != member_state::joining)
      continue;
    if (replacement != nullptr && replacement->who.id == x.members[m].id) {
      auto room
        = replacement->disk_room != 0 ? replacement->disk_room : largest;
      disk = {room, room};
    }
    // What it has copied in an earlier attempt is either kept or deleted.
    disk.room = std::min(disk.capacity, disk.room + disk.used);
  }
  return space;
}

/// An epoch with an active change, and the best places for its partitions.
class change_trial {
public:
  change_trial(epoch x, const cluster_space& space)
    : view_(std::make_shared<const epoch>(std::move(x))), model_(view_, space) {
    keep_present_replicas();
    auto is_join = view_.change()->kind == change_kind::join;
    // A join creates replicas anyway, and can take them from the fullest disks.
    // Otherwise only the replicas that must move are placed.
    move_permit permit = [this, is_join](size_t row, member_index from) {
      return is_join || !model_.partitions()[row].is_present_on(from);
    };
    if (auto fullest = model_.fullest_first();
        !fullest.empty() && model_.fill(fullest.front()) <= comfortable_fill)
      model_.ignore_large_disks();
    relieve_disks(model_, 0, permit, false);
  }
  change_trial(const change_trial&) = delete;
  change_trial& operator=(const change_trial&) = delete;
  ~change_trial() = default;

  const disk_model& model() const {
    return model_;
  }

  /// The member that lacks the most room.
  std::optional<member_index> overdrawn() const {
    auto deficit = [this](member_index m) {
      return room_for_copy(model_.disks()[m].incoming) - model_.disks()[m].room;
    };
    std::optional<member_index> result;
    for (member_index m = 0; m < view_.members(); ++m)
      if (!model_.has_room(m) && (!result || deficit(m) > deficit(*result)))
        result = m;
    return result;
  }

  /// `next` is the epoch of this trial, apart from its ring shares.
  void store_in(epoch& next) const {
    next.members = view_.epoch().members;
    partition_placement placement{view_};
    for (const auto& x : model_.partitions()) {
      if (x.slot == slot_of_partition(*x.ks, x.id))
        continue;
      auto leader = placement.members(*x.ks, x.id).voters.front();
      partition_move move{x.ks->name, x.id, {}, x.slot};
      if (x.is_planned_on(leader))
        move.leader = leader;
      for (auto& ks : next.keyspaces)
        if (ks.name == x.ks->name)
          set_place(ks, move);
    }
  }

private:
  /// A replacement takes the replicas of its predecessor.
  void keep_present_replicas() {
    auto replacements = replacements_in(view_.epoch());
    for (size_t row = 0; row < model_.partitions().size(); ++row) {
      const auto& x = model_.partitions()[row];
      member_set_key present{x.present};
      for (const auto& [old, successor] : replacements)
        if (x.is_present_on(old))
          present = present.replacing(old, successor);
      if (x.may_move && x.bytes != 0
          && present.value() != member_set_key{x.holders}.value())
        if (auto slot = model_.slot_for(row, present))
          model_.move(row, *slot);
    }
  }

  cluster_view view_;
  disk_model model_;
};

using trial_ptr = std::unique_ptr<change_trial>;

/// In a join, the old members must gain no slots: they may be full or down.
std::vector<bool> adjustable_members(const epoch& x,
                                     const cluster_space& space) {
  std::vector<bool> result(x.members.size());
  if (!has_feature(x.version, feature::ring_shares))
    return result;
  auto adds = x.changes.front().kind == change_kind::join;
  auto after = members_after_change(x);
  for (member_index m = 0; m < result.size(); ++m)
    result[m] = holds_slots(after[m]) && space.disk_of(m).capacity != 0
                && (!adds || x.members[m].state == member_state::joining);
  return result;
}

/// Null if the shares are those of `x`, or would move too many replicas.
trial_ptr try_shares(epoch x, const std::vector<uint32_t>& shares,
                     const cluster_space& space) {
  auto differs = false;
  for (member_index m = 0; m < shares.size(); ++m)
    differs
      = std::exchange(x.members[m].next_ring_share, shares[m]) != shares[m]
        || differs;
  return differs && !moves_too_much(x)
           ? std::make_unique<change_trial>(std::move(x), space)
           : nullptr;
}

/// The shares that are best for the disks, if there is room to get there. A
/// member keeps its old slots until the change ends, so it may need two
/// changes.
trial_ptr try_best_shares(const epoch& x, const disk_model& model,
                          const cluster_space& space) {
  constexpr int attempts = 3;
  auto shares = shares_by_room(model, space, adjustable_members(x, space));
  for (int i = 0; i < attempts; ++i) {
    auto trial = try_shares(x, shares, space);
    if (!trial || !trial->overdrawn())
      return trial;
    for (member_index m = 0; m < shares.size(); ++m)
      shares[m] = (shares[m] + x.members[m].ring_share) / 2;
  }
  return nullptr;
}

/// Halves the shares of the members that lack room, until all have enough.
trial_ptr try_smaller_shares(const epoch& x, const change_trial& first,
                             const cluster_space& space) {
  auto adjustable = adjustable_members(x, space);
  std::vector<uint32_t> shares;
  shares.reserve(x.members.size());
  for (const auto& m : x.members)
    shares.push_back(m.ring_share);
  trial_ptr result;
  constexpr int attempts = 8;
  for (int i = 0; i < attempts; ++i) {
    auto previous = shares;
    for (member_index m = 0; m < shares.size(); ++m)
      if (adjustable[m] && !(result ? *result : first).model().has_room(m))
        shares[m] = std::max(min_ring_share, shares[m] / 2);
    result = shares != previous ? try_shares(x, shares, space) : nullptr;
    if (!result || !result->overdrawn())
      return result;
  }
  return nullptr;
}

trial_ptr best_trial(const epoch& x, const cluster_space& space) {
  auto plain = std::make_unique<change_trial>(x, space);
  auto result = try_best_shares(x, plain->model(), space);
  if (!result && plain->overdrawn())
    result = try_smaller_shares(x, *plain, space);
  return result ? std::move(result) : std::move(plain);
}

changed_epoch refusal_for_room(const disk_model& model, member_index m) {
  const auto& disk = model.disks()[m];
  const auto& who = model.view().at(m);
  std::string remedy = "free space there, grow its disk, or add a node first";
  if (who.state == member_state::joining)
    remedy
      = model.view().change()->kind == change_kind::replace
          ? "restart it with a larger disk"
          : "give it a larger disk, or run 'covey cancel " + who.name + "'";
  return {std::nullopt,
          who.name + " would need "
            + megabytes_text(room_for_copy(disk.incoming))
            + " for its new replicas, but has only " + megabytes_text(disk.room)
            + " above storage.min-free-mb; " + remedy,
          false, m};
}

/// The disks once the change of the model has finished.
void account_for(const disk_model& model, const cluster_space& before,
                 const epoch& x, cluster_space& after) {
  auto at_rest = x;
  at_rest.changes.clear();
  cluster_view view{std::make_shared<const epoch>(std::move(at_rest))};
  disk_model old{view, before};
  for (member_index m = 0; m < after.disks.size() && m < view.members(); ++m) {
    auto gain = model.disks()[m].planned - old.disks()[m].planned;
    after.disks[m].room = static_cast<uint64_t>(
      std::max(0.0, static_cast<double>(before.disks[m].room) - gain));
  }
}

/// Checks the last change of `x`, as if the others had finished.
std::optional<changed_epoch> check_queued_change(epoch x, cluster_space space) {
  for (auto is_active = true; count_changes(x) > 1; is_active = false) {
    if (!is_active)
      best_trial(x, space)->store_in(x);
    cluster_view view{std::make_shared<const epoch>(x)};
    account_for(disk_model{view, space}, cluster_space{space}, x, space);
    apply_first_change(x);
  }
  auto trial = best_trial(x, space);
  auto m = trial->overdrawn();
  return m ? std::optional{refusal_for_room(trial->model(), *m)} : std::nullopt;
}

/// The first entry of `next` that `from` does not have.
const member_change* new_entry(const epoch& from, const epoch& next) {
  for (const auto& c : next.changes)
    if ((from.changes.empty() || !only_changes_shares(next, c))
        && std::none_of(from.changes.begin(), from.changes.end(),
                        [&](const member_change& old) {
                          return (old.member == c.member
                                  || old.other == c.member)
                                 && !only_changes_shares(from, old);
                        }))
      return &c;
  return nullptr;
}

} // namespace

void drop_planned_shares(epoch& next) {
  if (next.changes.empty() || next.changes.front().since == next.id)
    for (auto& m : next.members)
      m.next_ring_share = m.ring_share;
}

std::optional<changed_epoch> place_changes(const epoch& from,
                                           const epoch_change& request,
                                           const cluster_space& space,
                                           epoch& next) {
  auto is_for_shares = std::holds_alternative<adjust_ring_shares>(request);
  // After a disaster, nothing may delay the restoration of the replicas.
  if (next.changes.empty() || !next.lost.empty())
    return std::nullopt;
  auto disks = with_joining_disks(next, request, space);
  if (!is_for_shares && is_space_plentiful(next, disks))
    return std::nullopt;
  const auto* added = new_entry(from, next);
  if (next.changes.front().since != next.id)
    return added != nullptr ? check_queued_change(next, disks) : std::nullopt;
  auto trial = best_trial(next, disks);
  const auto* postponed = std::get_if<postpone_change>(&request);
  // A change that only starts again is of no use unless it fits now.
  auto must_fit
    = (added != nullptr && added->since == next.id
       && added < next.changes.data() + end_of_batch(next))
      || (postponed != nullptr && postponed->id == next.changes.front().member);
  if (auto m = trial->overdrawn(); m && must_fit)
    return refusal_for_room(trial->model(), *m);
  trial->store_in(next);
  auto keeps_share = [](const member& m) {
    return m.ring_share == m.next_ring_share;
  };
  if (is_for_shares
      && std::all_of(next.members.begin(), next.members.end(), keeps_share))
    return changed_epoch{
      std::nullopt, "the fullest disks have no room for the slots that they "
                    "would get from each other; free space or add a node"};
  return std::nullopt;
}

} // namespace covey::core
