#include "covey/actors/redis/services/slot_map.hpp"

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/base/client_keyspace.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"

#include <algorithm>
#include <set>

namespace covey::redis {

namespace {

using core::member_index;

constexpr size_t runs_a_member = 8;

/// Leaves out the sick members, unless all are sick.
std::vector<member_index> without_sick(const redis_host& host,
                                       std::vector<member_index> members) {
  auto is_sick = [&host](member_index m) {
    return host.is_sick(m);
  };
  if (!std::all_of(members.begin(), members.end(), is_sick))
    members.erase(std::remove_if(members.begin(), members.end(), is_sick),
                  members.end());
  return members;
}

/// As few runs as can be, since clients ask for them again and again: any home
/// will do. Of those that a run could name it is the one with the fewest slots.
/// With `local`, only replicas in this node's data centre are named.
std::vector<slot_run> runs_of(const redis_host& host,
                              const core::placed_keyspace& ks, bool local) {
  const auto& data_centre = host.view().at(host.self()).data_centre;
  std::vector<slot_run> result;
  std::vector<uint32_t> slots(host.view().members());
  std::vector<member_index> common;
  auto homes_at = [&](uint32_t slot) {
    auto list = ks.at(static_cast<uint16_t>(slot));
    std::vector<member_index> homes;
    for (uint32_t i = 0; i < list.homes; ++i)
      if (host.redis_port(list[i]) != 0
          && (!local || host.view().at(list[i]).data_centre == data_centre))
        homes.push_back(list[i]);
    // Every node answers for every key.
    if (homes.empty())
      homes.push_back(host.self());
    return without_sick(host, std::move(homes));
  };
  // Else one home would be named for all where every member is one of all.
  auto longest = core::slot_count / (runs_a_member * slots.size()) + 1;
  uint32_t first = 0;
  auto close = [&](uint32_t end) {
    if (common.empty())
      return;
    auto home
      = *std::min_element(common.begin(), common.end(), [&](auto x, auto y) {
          return slots[x] < slots[y];
        });
    slots[home] += end - first;
    result.push_back({first, end - 1, home});
  };
  for (uint32_t slot = 0; slot < core::slot_count; ++slot) {
    auto homes = homes_at(slot);
    std::vector<member_index> both;
    for (auto m : common)
      if (std::find(homes.begin(), homes.end(), m) != homes.end())
        both.push_back(m);
    if (both.empty() || slot - first >= longest) {
      close(slot);
      first = slot;
      both = std::move(homes);
    }
    common = std::move(both);
  }
  close(core::slot_count);
  return result;
}

/// The partition's leader and other voters, as far as the node's own replica
/// knows them.
std::vector<member_index> leader_and_voters(std::vector<member_index> placed,
                                            const partition_roles& own) {
  auto result = own.voters.members.empty() ? placed : own.voters.members;
  auto move_to_front = [&result](member_index m) {
    auto found = std::find(result.begin(), result.end(), m);
    if (found != result.end())
      std::rotate(result.begin(), found, found + 1);
    return found != result.end();
  };
  // The placement says which voter is most likely to be elected.
  std::for_each(placed.rbegin(), placed.rend(), move_to_front);
  if (own.leader && !move_to_front(*own.leader))
    result.insert(result.begin(), *own.leader);
  return result;
}

/// One run for each partition, with its leader or the replica most likely to
/// be.
std::vector<slot_run> partition_runs(const redis_host& host,
                                     const core::placed_keyspace& ks,
                                     bool with_replicas) {
  std::vector<slot_run> result;
  core::partition_placement placement{host.view()};
  auto roles = host.roles(ks.id);
  for (const auto& [id, slots] : core::partition_ranges(ks)) {
    std::vector<member_index> reachable;
    for (auto m :
         leader_and_voters(placement.members(ks, id).voters, roles[id]))
      if (m < host.view().members() && host.redis_port(m) != 0)
        reachable.push_back(m);
    reachable = without_sick(host, std::move(reachable));
    // Every node routes every key, so one without a replica can step in.
    if (host.is_sick(reachable.empty() ? host.self() : reachable.front()))
      if (auto other = without_sick(host, redis_members(host)).front();
          !host.is_sick(other))
        reachable = {other};
    auto& run = result.emplace_back();
    run = {slots.first, slots.end - 1,
           reachable.empty() ? host.self() : reachable.front()};
    if (with_replicas && !reachable.empty())
      run.replicas.assign(reachable.begin() + 1, reachable.end());
    // Hash slots say nothing about the partitions of an ordered keyspace.
    if (ks.layout.is_ordered)
      return {{0, core::slot_count - 1, run.home, run.replicas}};
  }
  return result;
}

/// Some clients learn only of masters that have slots. They need the other
/// members after a failure, so each gets the last slot of the longest run.
void add_spare_slots(std::vector<slot_run>& runs,
                     const std::vector<member_index>& members) {
  std::vector<bool> is_listed(core::max_members);
  for (const auto& run : runs) {
    is_listed[run.home] = true;
    for (auto m : run.replicas)
      is_listed[m] = true;
  }
  for (auto m : members) {
    if (is_listed[m])
      continue;
    auto longest = std::max_element(
      runs.begin(), runs.end(), [](const auto& x, const auto& y) {
        return x.last - x.first < y.last - y.first;
      });
    auto slot = longest->last--;
    runs.insert(longest + 1, {slot, slot, m});
  }
}

/// Most clients ask for the map without READONLY. A listed replica gets no
/// spare slot, which some need to fail over, so the operator must have set a
/// limit.
bool lists_replicas(const redis_host& host, const redis_client& client,
                    const core::keyspace& ks) {
  return ks.stale_reads_ms >= core::min_staleness_ms
         || staleness_limit_ms(host, client) != 0;
}

bool is_in_same_centre(const redis_host& host, member_index m) {
  return host.view().at(m).data_centre
         == host.view().at(host.self()).data_centre;
}

} // namespace

std::vector<member_index> redis_members(const redis_host& host) {
  std::vector<member_index> result;
  for (member_index m = 0; m < host.view().members(); ++m)
    if (m == host.self()
        || (core::votes(host.view().at(m)) && host.redis_port(m) != 0))
      result.push_back(m);
  return result;
}

std::vector<slot_run> slot_map(const redis_host& host,
                               const redis_client& client) {
  auto scope = scope_of(host, client);
  const auto* ks = host.view().find_keyspace(scope.keyspace);
  if (ks == nullptr)
    return {};
  auto is_local = !ks->is_linearizable() && uses_local_level(host, scope);
  auto result = has_leaders(host, ks->id)
                  ? partition_runs(host, *ks, lists_replicas(host, client, *ks))
                  : runs_of(host, *ks, is_local);
  auto members = redis_members(host);
  auto is_far = [&](member_index m) {
    return is_local && !is_in_same_centre(host, m);
  };
  members.erase(std::remove_if(members.begin(), members.end(), is_far),
                members.end());
  add_spare_slots(result, without_sick(host, std::move(members)));
  return result;
}

std::vector<slot_run> with_one_master(const std::vector<slot_run>& runs) {
  std::map<member_index, uint32_t> slots;
  for (const auto& run : runs) {
    slots[run.home] += run.last - run.first + 1;
    for (auto m : run.replicas)
      slots[m];
  }
  auto master = std::max_element(slots.begin(), slots.end(),
                                 [](const auto& x, const auto& y) {
                                   return x.second < y.second;
                                 });
  if (master == slots.end())
    return {};
  slot_run all{0, core::slot_count - 1, master->first};
  for (const auto& [m, count] : slots)
    if (m != all.home)
      all.replicas.push_back(m);
  return {all};
}

bool are_own_slots_settled(const redis_host& host, const redis_client& client) {
  auto id = host.keyspace_id_of(client.database);
  if (!client.is_on_cluster_port || !has_leaders(host, id)
      || host.view().members() == 1)
    return true;
  const auto& ks = *host.view().find_keyspace(id);
  auto roles = host.roles(id);
  core::partition_placement placement{host.view()};
  for (const auto& partition : core::partition_ranges(ks)) {
    auto own = roles.find(partition.id);
    if (own == roles.end()) {
      auto voters = placement.members(ks, partition.id).voters;
      if (std::count(voters.begin(), voters.end(), host.self()) > 0)
        return false;
    } else if (const auto& leader = own->second.leader;
               !leader || own->second.is_leader_new
               || (*leader != host.self() && !host.is_up(*leader))) {
      return false;
    }
  }
  return true;
}

std::shared_ptr<const slot_set> own_slots(const redis_host& host,
                                          const redis_client& client) {
  auto scope = scope_of(host, client);
  const auto* ks = host.view().find_keyspace(scope.keyspace);
  if (!client.is_on_cluster_port || ks == nullptr)
    return nullptr;
  auto result = std::make_shared<slot_set>();
  for (const auto& run : has_leaders(host, ks->id)
                           ? partition_runs(host, *ks, false)
                           : runs_of(host, *ks, uses_local_level(host, scope)))
    if (run.home == host.self())
      *result |= ~slot_set{} >> (core::slot_count - 1 - run.last + run.first)
                                  << run.first;
  return result->all() ? nullptr : result;
}

std::vector<slot_run> runs_of_other_leaders(const redis_host& host,
                                            uint32_t keyspace) {
  if (!has_leaders(host, keyspace))
    return {};
  const auto& ks = *host.view().find_keyspace(keyspace);
  auto runs
    = partition_runs(host, ks, ks.stale_reads_ms >= core::min_staleness_ms);
  auto roles = host.roles(keyspace);
  auto partitions = core::partition_ranges(ks);
  core::partition_placement placement{host.view()};
  auto is_voter = [&](uint32_t partition, member_index m) {
    auto voters = placement.members(ks, partition).voters;
    return std::find(voters.begin(), voters.end(), m) != voters.end();
  };
  // A node without a replica names a voter, which then names the leader.
  std::set<uint32_t> led;
  for (size_t i = 0; i < runs.size(); ++i)
    if (auto own = roles.find(partitions[i].id);
        own == roles.end() ? is_voter(partitions[i].id, runs[i].home)
                           : own->second.leader == runs[i].home)
      led.insert(runs[i].first);
  add_spare_slots(runs, without_sick(host, redis_members(host)));
  runs.erase(std::remove_if(runs.begin(), runs.end(),
                            [&](const slot_run& x) {
                              return x.home == host.self()
                                     || led.count(x.first) == 0;
                            }),
             runs.end());
  return runs;
}

member_index sentinel_master(const redis_host& host) {
  auto id = core::keyspace_id(host.databases().front());
  if (has_leaders(host, id))
    return partition_runs(host, *host.view().find_keyspace(id), false)
      .front()
      .home;
  auto members = redis_members(host);
  auto is_far = [&](member_index m) {
    return !is_in_same_centre(host, m);
  };
  members.erase(std::remove_if(members.begin(), members.end(), is_far),
                members.end());
  return without_sick(host, std::move(members)).front();
}

std::string node_id(const redis_host& host, member_index m) {
  std::string result;
  for (auto c : core::to_string(host.view().at(m).id))
    if (c != '-')
      result += c;
  result.resize(40, '0');
  return result;
}

} // namespace covey::redis
