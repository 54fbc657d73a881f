#include "covey/core/cluster/changes/partition_placement.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/changes/given_up.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"

#include <algorithm>

namespace covey::core {

namespace {

uint16_t default_slot(const keyspace& ks, uint32_t index) {
  if (const auto* added = find_added_partition(ks, index))
    return static_cast<uint16_t>(added->placing_slot);
  return static_cast<uint16_t>(first_slot_of_partition(ks, index)
                               + keyspace_id(ks.name)
                                   % (slot_count / ks.partitions));
}

void add_member_once(std::vector<member_index>& members, member_index m) {
  if (std::find(members.begin(), members.end(), m) == members.end())
    members.push_back(m);
}

/// The position of a data centre in a list with commas, if it is there.
std::optional<size_t> position_in_list(std::string_view list,
                                       std::string_view data_centre) {
  for (size_t position = 0; !list.empty(); ++position) {
    auto name = list.substr(0, list.find(','));
    if (name == data_centre)
      return position;
    list.remove_prefix(std::min(list.size(), name.size() + 1));
  }
  return std::nullopt;
}

/// The sort is stable, so leaders stay spread within a data centre.
void rank_voters(const cluster_view& view, const keyspace& ks,
                 partition_members& x) {
  constexpr size_t first_unlisted = UINT8_MAX - 1;
  std::vector<std::pair<uint8_t, member_index>> ranked;
  for (auto voter : x.voters) {
    const auto& data_centre = view.at(voter).data_centre;
    auto there = std::count_if(x.voters.begin(), x.voters.end(), [&](auto m) {
      return view.at(m).data_centre == data_centre;
    });
    auto has_majority = 2 * static_cast<size_t>(there) > x.voters.size();
    auto listed = position_in_list(ks.leaders, data_centre);
    ranked.emplace_back(listed ? std::min(*listed, first_unlisted - 1)
                               : first_unlisted + (has_majority ? 0 : 1),
                        voter);
  }
  std::stable_sort(ranked.begin(), ranked.end(), [](auto a, auto b) {
    return a.first < b.first;
  });
  if (ranked.empty() || ranked.front().first == ranked.back().first)
    return;
  uint8_t rank = 0;
  for (size_t i = 0; i < ranked.size(); ++i) {
    if (i > 0 && ranked[i].first != ranked[i - 1].first)
      ++rank;
    x.voters[i] = ranked[i].second;
    x.ranks.push_back(rank);
  }
}

} // namespace

uint16_t slot_of_partition(const keyspace& ks, uint32_t index) {
  auto slot = ks.places.of(index).slot;
  return slot ? *slot : default_slot(ks, index);
}

void set_place(keyspace& ks, const partition_move& x) {
  auto& place = ks.places.edit(x.partition);
  place.leader = x.leader;
  if (x.slot)
    place.slot
      = x.slot != default_slot(ks, x.partition) ? x.slot : std::nullopt;
}

uint16_t placing_slot(const keyspace& ks, uint32_t slot) {
  return ks.is_linearizable()
           ? slot_of_partition(ks, partition_at_reported_slot(ks, slot))
           : static_cast<uint16_t>(slot);
}

size_t partition_members::count_preferred() const {
  return ranks.empty()
           ? voters.size()
           : static_cast<size_t>(std::count(ranks.begin(), ranks.end(), 0));
}

void partition_members::prefer(member_index leader) {
  auto end = voters.begin() + static_cast<ptrdiff_t>(count_preferred());
  if (auto i = std::find(voters.begin(), end, leader); i != end)
    std::rotate(voters.begin(), i, i + 1);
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

partition_members partition_placement::members_at(const placed_keyspace& ks,
                                                  uint16_t slot) const {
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
  // The placement of a keyspace whose places are off must not change.
  if (view_.spans_data_centres() && (ks.places.is_on() || !ks.leaders.empty()))
    rank_voters(view_, ks, result);
  return result;
}

partition_members partition_placement::members(const placed_keyspace& ks,
                                               uint32_t index) const {
  auto result = members_at(ks, slot_of_partition(ks, index));
  if (auto leader = ks.places.of(index).leader)
    result.prefer(*leader);
  return result;
}

std::vector<member_index>
partition_placement::holders(const placed_keyspace& ks, uint32_t index) const {
  auto result = members(ks, index).voters;
  auto homes = ks.at(slot_of_partition(ks, index));
  for (uint32_t i = 0; i < homes.homes; ++i)
    add_member_once(result, homes[i]);
  return result;
}

raft::target partition_placement::target(const placed_keyspace& ks,
                                         uint32_t index) const {
  const auto& now = view_.epoch();
  raft::target result;
  result.epoch = changed_in(ks, index).number;
  auto wanted = members(ks, index);
  result.ranks = std::move(wanted.ranks);
  result.announces_commits = staleness_limit_ms(view_, ks) != 0;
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
