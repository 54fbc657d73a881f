#include "covey/core/cluster/changes/partition_placement.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/changes/given_up.hpp"

#include <array>

namespace covey::core {

namespace {

uint16_t placement_slot(const keyspace& ks, uint32_t keyspace_id,
                        uint32_t index) {
  if (const auto* added = find_added_partition(ks, index))
    return static_cast<uint16_t>(added->placing_slot);
  return static_cast<uint16_t>(first_slot_of_partition(ks, index)
                               + keyspace_id % (slot_count / ks.partitions));
}

void add_member_once(std::vector<member_index>& members, member_index m) {
  if (std::find(members.begin(), members.end(), m) == members.end())
    members.push_back(m);
}

/// Prefers a slot with few of the target's current founders, then one whose
/// first replica leads the fewest of the keyspace's partitions, and then one
/// whose replicas have the fewest.
void place_split_target(const epoch& x, const std::string& keyspace,
                        added_partition& target) {
  constexpr uint32_t candidates = 256;
  cluster_view view{std::make_shared<const epoch>(x)};
  partition_placement placement{view};
  auto ks = *view.find_keyspace(keyspace);
  std::vector<uint32_t> leads(view.members());
  std::vector<uint32_t> replicas(view.members());
  for (const auto& partition : partition_ranges(ks)) {
    auto voters = placement.members(ks, partition.id).voters;
    for (auto m : voters) {
      leads[m] += m == voters.front() ? 1 : 0;
      ++replicas[m];
    }
  }
  auto& trial = ks.layout.pending.value().target;
  auto avoided = target.founders;
  std::array least{UINT32_MAX, UINT32_MAX, UINT32_MAX};
  for (uint32_t i = 0; i < candidates; ++i) {
    trial.placing_slot
      = static_cast<uint32_t>(hash64({}, target.era << 8 | i) % slot_count);
    auto voters = placement.members(ks, target.id).voters;
    if (voters.empty())
      continue;
    std::array load{0U, leads[voters.front()], 0U};
    for (auto m : voters) {
      load[0] += raft::contains(avoided, voter_of(view.at(m))) ? 1 : 0;
      load[2] += replicas[m];
    }
    if (load < least) {
      least = load;
      target.placing_slot = trial.placing_slot;
      target.founders = placement.target(ks, target.id).voters;
    }
  }
  std::sort(target.founders.begin(), target.founders.end());
}

} // namespace

uint16_t placing_slot(const keyspace& ks, uint32_t slot) {
  return ks.is_linearizable() ? placement_slot(
           ks, keyspace_id(ks.name), partition_at_reported_slot(ks, slot))
                              : static_cast<uint16_t>(slot);
}

raft::voter_id voter_of(const member& x) {
  return x.voter != 0 ? x.voter
                      : hash64({}, x.id.high ^ hash64({}, x.id.low)) | 1;
}

partition_placement::partition_placement(const cluster_view& view)
  : view_(view), gone_(given_up_since(view.epoch(), 0)) {
  for (const auto& id : view.epoch().lost)
    gone_.insert(view.member_of(id).value());
}

partition_members partition_placement::members(const placed_keyspace& ks,
                                               uint32_t index) const {
  auto slot = placement_slot(ks, ks.id, index);
  const auto& changes = view_.epoch().changes;
  auto joins
    = !changes.empty()
      && std::all_of(changes.begin(),
                     changes.begin()
                       + static_cast<ptrdiff_t>(end_of_batch(view_.epoch())),
                     [](const member_change& c) {
                       return c.kind == change_kind::join;
                     });
  auto after = ks.slots->after->at(slot);
  auto voters = joins ? ks.slots->before->at(slot) : after;
  partition_members result;
  // A fallback node takes over only if no replica is left.
  for (uint32_t i = 0; i < voters.size; ++i)
    if (gone_.count(voters[i]) == 0
        && (i < voters.homes || result.voters.empty()))
      result.voters.push_back(voters[i]);
  for (uint32_t i = 0; joins && i < after.homes; ++i)
    if (gone_.count(after[i]) == 0
        && std::count(result.voters.begin(), result.voters.end(), after[i])
             == 0)
      result.learners.push_back(after[i]);
  if (result.voters.empty())
    result.voters.swap(result.learners);
  return result;
}

std::vector<member_index>
partition_placement::holders(const placed_keyspace& ks, uint32_t index) const {
  auto result = members(ks, index).voters;
  auto homes = ks.at(placement_slot(ks, ks.id, index));
  for (uint32_t i = 0; i < homes.homes; ++i)
    add_member_once(result, homes[i]);
  return result;
}

raft::target partition_placement::target(const placed_keyspace& ks,
                                         uint32_t index) const {
  const auto& now = view_.epoch();
  raft::target result;
  result.epoch = now.id.number;
  auto wanted = members(ks, index);
  for (auto m : wanted.voters)
    result.voters.push_back(voter_of(view_.at(m)));
  for (auto m : wanted.learners)
    result.learners.push_back(voter_of(view_.at(m)));
  // The operator's consent ends with the change that it was given for, or else
  // with the next epoch.
  const auto* change = view_.change();
  if (ks.recovery_era < (change != nullptr ? change->since : now.id).number)
    return result;
  result.recovery_era = ks.recovery_era;
  for (const auto& m : now.members)
    if (m.state != member_state::removed
        && !std::binary_search(now.lost.begin(), now.lost.end(), m.id))
      result.survivors.push_back(voter_of(m));
  return result;
}

bool partition_placement::all_partitions_have(
  const std::function<bool(member_index)>& is_configured) const {
  for (const auto& ks : view_.keyspaces()) {
    if (ks.instance == 0)
      continue;
    for (auto id : group_ids(ks)) {
      auto voters = members(ks, id).voters;
      if (std::none_of(voters.begin(), voters.end(), is_configured))
        return false;
    }
  }
  return true;
}

void found_partitions(epoch& x) {
  for (auto& ks : x.keyspaces)
    if (auto& split = ks.layout.pending;
        split && split->target.era == x.id.number)
      place_split_target(x, ks.name, split->target);
  if (std::none_of(x.keyspaces.begin(), x.keyspaces.end(), awaits_founding))
    return;
  cluster_view view{std::make_shared<const epoch>(x)};
  partition_placement placement{view};
  // Instances must be unique, so each epoch founds one keyspace.
  auto* chosen
    = &*std::find_if(x.keyspaces.begin(), x.keyspaces.end(), awaits_founding);
  chosen->instance = x.id.number;
  chosen->founders
    = placement.target(*view.find_keyspace(chosen->name), 0).voters;
  std::sort(chosen->founders.begin(), chosen->founders.end());
}

void accept_partition_loss(epoch& x) {
  auto has_partitions = false;
  for (auto& ks : x.keyspaces)
    if (ks.instance != 0) {
      ks.recovery_era = x.id.number;
      ks.layout.pending.reset();
      ks.layout.merge.reset();
      has_partitions = true;
    }
  for (auto& m : x.members)
    if (has_partitions
        && std::binary_search(x.lost.begin(), x.lost.end(), m.id))
      m.voter = hash64({}, voter_of(m) + x.id.number) | 1;
}

} // namespace covey::core
