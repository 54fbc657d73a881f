#include "covey/client/command/stop_rules.hpp"

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/level.hpp"

#include <algorithm>
#include <map>

namespace covey::client {

namespace {

/// A smaller number of replicas is its own quorum.
constexpr uint32_t fault_tolerant_replicas = 3;

/// The replicas of a key that the member holds.
struct replica_counts {
  uint32_t total = 0;
  /// In the member's data centre, at least. 0: the member holds none.
  uint32_t local = 0;
  /// Without another member there, the data centre's clients must fail over
  /// whatever the replication is.
  bool has_neighbours = false;
};

replica_counts count_replicas(const core::replication_spec& spec,
                              const wire::StatusReply& status,
                              const std::string& data_centre) {
  std::map<std::string, uint32_t> members;
  for (const auto& x : status.members())
    ++members[x.data_centre()];
  auto here = members[data_centre];
  replica_counts result{spec.replicas(), 0, here > 1};
  if (spec.per_data_centre.empty())
    result.local = std::max(
      1U, std::min(here, spec.total / static_cast<uint32_t>(members.size())));
  else if (auto i = spec.per_data_centre.find(data_centre);
           i != spec.per_data_centre.end())
    result.local = i->second;
  return result;
}

bool needs_every_replica(core::consistency x, const replica_counts& replicas) {
  using level = core::consistency_level;
  switch (x.level) {
    case level::all:
      return true;
    case level::three:
      return replicas.total <= 3;
    case level::number:
      return replicas.total <= x.count;
    case level::local_one:
      return replicas.has_neighbours && replicas.local == 1;
    case level::local_quorum:
      return replicas.has_neighbours
             && replicas.local < fault_tolerant_replicas;
    case level::each_quorum:
      return replicas.local < fault_tolerant_replicas;
    default:
      return replicas.total < fault_tolerant_replicas;
  }
}

/// Empty if the keyspace tolerates the stop.
std::string stop_objection(const wire::KeyspaceStatus& keyspace,
                           const std::string& replication,
                           const wire::StatusReply& status,
                           const wire::MemberStatus& member) {
  auto label = "keyspace " + keyspace.name();
  auto spec = core::parse_replication(replication);
  if (!spec)
    return label + " has the unknown replication '" + replication + "'";
  auto replicas = count_replicas(*spec, status, member.data_centre());
  if (replicas.local == 0)
    return {};
  auto too_few
    = label + " has fewer than 3 replicas, so a quorum needs all of them";
  // Consistency levels do not apply to a linearizable keyspace.
  if (keyspace.partitions() != 0 || replicas.total == 1)
    return replicas.total < fault_tolerant_replicas ? too_few : std::string{};
  for (const auto& name : {keyspace.default_read(), keyspace.default_write()}) {
    auto level = core::parse_consistency(name).value_or(core::consistency{});
    if (!needs_every_replica(level, replicas))
      continue;
    if (replicas.total < fault_tolerant_replicas)
      return too_few;
    return label.append(" has the replication ")
      .append(replication)
      .append(", so its default consistency level ")
      .append(name)
      .append(" needs ")
      .append(member.name());
  }
  return {};
}

} // namespace

std::vector<std::string>
replication_objections(const wire::StatusReply& status,
                       const wire::MemberStatus& member) {
  std::vector<std::string> result;
  for (const auto& keyspace : status.keyspaces()) {
    // A cache may lose its items at any time.
    if (keyspace.cache_mb() != 0)
      continue;
    auto why = stop_objection(keyspace, keyspace.replication(), status, member);
    for (const auto& pending : status.changes()) {
      const auto& names = pending.keyspaces();
      if (why.empty() && !pending.replication().empty()
          && std::count(names.begin(), names.end(), keyspace.name()) > 0)
        why = stop_objection(keyspace, pending.replication(), status, member);
    }
    if (!why.empty())
      result.push_back(std::move(why));
  }
  return result;
}

} // namespace covey::client
