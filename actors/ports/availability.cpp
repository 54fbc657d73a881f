#include "covey/actors/ports/availability.hpp"

#include "covey/core/cache/epoch_lease.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/leaderless/caspaxos/update_level.hpp"
#include "covey/core/leaderless/quorums/slot_availability.hpp"

#include <algorithm>

namespace covey {

namespace {

core::consistency level_or(const keyspace_scope& scope,
                           const core::consistency& keyspace_default) {
  return scope.level.level == core::consistency_level::keyspace_default
           ? keyspace_default
           : scope.level;
}

template <class Members, class Iterator>
bool lacks_majority(const Members& host, Iterator first, Iterator last,
                    size_t voters) {
  auto up = std::count_if(first, last, [&host](core::member_index m) {
    return host.is_up(m);
  });
  return 2 * static_cast<size_t>(up) <= voters;
}

uint32_t slots_without_majority(const reachable_members& host,
                                const core::placed_keyspace& ks) {
  core::partition_placement placement{host.view};
  uint32_t result = 0;
  for (const auto& [id, slots] : core::partition_ranges(ks)) {
    auto logged = host.voters.find({ks.id, id});
    auto is_logged = logged != host.voters.end();
    auto voters
      = is_logged ? logged->second.members : placement.members(ks, id).voters;
    if (lacks_majority(host, voters.begin(), voters.end(),
                       is_logged ? logged->second.count : voters.size()))
      result
        += ks.layout.is_ordered ? 1 : core::slots_of_partition(ks, id).size();
  }
  // The partitions of an ordered keyspace count as equal shares of the slots.
  return ks.layout.is_ordered ? static_cast<uint32_t>(
           uint64_t{result} * core::slot_count / (1 + ks.layout.added.size()))
                              : result;
}

size_t voters_up(const reachable_members& members) {
  size_t result = 0;
  for (core::member_index m = 0; m < members.view.members(); ++m)
    result += core::votes(members.view.at(m)) && members.is_up(m) ? 1 : 0;
  return result;
}

/// An owner that fails is replaced in seconds, and a miss is a valid result
/// until then. But an owner stays if only a suspended node cannot reach it.
uint32_t failed_cache_slots(const reachable_members& members,
                            const core::placed_keyspace& ks) {
  const auto& view = members.view;
  if (ks.is_client_sharded())
    return 0;
  if (voters_up(members) < core::confirmations_needed(view.epoch()))
    return core::slot_count;
  uint32_t result = 0;
  for (uint16_t i = 0;
       view.at(members.self).is_cache_suspended && i < core::slot_count; ++i)
    result += members.is_up(ks.at(i)[0]) ? 0 : 1;
  return result;
}

} // namespace

core::consistency write_level(const keyspace_host& host,
                              const keyspace_scope& scope) {
  const auto& ks = *host.view().find_keyspace(scope.keyspace);
  return ks.is_linearizable()
           ? core::consistency{core::consistency_level::quorum}
           : level_or(scope, ks.default_write);
}

bool uses_local_level(const keyspace_host& host, const keyspace_scope& scope) {
  const auto& ks = *host.view().find_keyspace(scope.keyspace);
  return core::is_local(level_or(scope, ks.default_read))
         || core::is_local(level_or(scope, ks.default_write));
}

bool allows_only_plain_writes(const keyspace_host& host,
                              const keyspace_scope& scope,
                              std::string_view key) {
  const auto* ks = host.view().find_keyspace(scope.keyspace);
  if (ks == nullptr || ks->is_mergeable()
      || !core::is_local(write_level(host, scope)))
    return false;
  auto list = ks->at(core::slot_of(key, ks->hash_tags));
  return lacks_majority(host, list.begin(), list.begin() + list.homes,
                        list.homes);
}

uint32_t acknowledged_replicas(const keyspace_host& host,
                               const keyspace_scope& scope) {
  const auto& view = host.view();
  const auto* ks = view.find_keyspace(scope.keyspace);
  if (ks == nullptr)
    return 1;
  auto list = ks->at(0);
  std::vector<std::string> data_centres;
  for (uint32_t i = 0; i < list.homes; ++i)
    data_centres.push_back(view.at(list[i]).data_centre);
  auto need = core::requirement_of(write_level(host, scope), data_centres,
                                   view.at(host.self()).data_centre);
  return need ? need->needed() : 1;
}

reachable_members reachable_from(const keyspace_host& host) {
  return {host.view(), host.self(), [&host](core::member_index m) {
            return host.is_up(m);
          }};
}

uint32_t failed_slots(const reachable_members& members,
                      const keyspace_scope& scope) {
  const auto& view = members.view;
  const auto* ks = view.find_keyspace(scope.keyspace);
  if (ks == nullptr)
    return core::slot_count;
  if (ks->is_cache())
    return failed_cache_slots(members, *ks);
  if (ks->is_linearizable())
    return slots_without_majority(members, *ks);
  std::vector<bool> up(view.members());
  for (size_t m = 0; m < up.size(); ++m)
    up[m] = members.is_up(static_cast<core::member_index>(m));
  auto at_level = [&](const core::consistency& level) {
    return core::unavailable_slots(view, *ks, level,
                                   view.at(members.self).data_centre, up);
  };
  if (scope.level.level != core::consistency_level::keyspace_default)
    return at_level(scope.level);
  return std::max(at_level(ks->default_read), at_level(ks->default_write));
}

bool is_in_minority(const reachable_members& members) {
  const auto& all = members.view.epoch().members;
  auto voters = std::count_if(all.begin(), all.end(), core::votes);
  return 2 * voters_up(members) <= static_cast<size_t>(voters);
}

bool is_cut_off(const reachable_members& members, const keyspace_scope& scope) {
  return is_in_minority(members) && failed_slots(members, scope) > 0;
}

bool has_leaders(const keyspace_host& host, uint32_t keyspace) {
  const auto* ks = host.view().find_keyspace(keyspace);
  return ks != nullptr && ks->is_linearizable();
}

bool is_durable(const keyspace_host& host, uint32_t keyspace) {
  const auto* ks = host.view().find_keyspace(keyspace);
  return ks != nullptr && !ks->is_cache();
}

} // namespace covey
