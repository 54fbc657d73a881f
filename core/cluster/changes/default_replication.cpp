#include "covey/core/cluster/changes/default_replication.hpp"

#include "covey/core/cluster/changes/keyspace_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// A keyspace cannot grow without those that are stored with it.
const keyspace* next_to_grow(const epoch& x) {
  auto members = std::count_if(x.members.begin(), x.members.end(), holds_slots);
  if (!x.changes.empty() || members < default_replicas)
    return nullptr;
  std::set<uint32_t> chosen;
  for (const auto& ks : x.keyspaces)
    if (!ks.removed && !ks.has_default_replication)
      chosen.insert(group_of(ks));
  for (const auto& ks : x.keyspaces)
    if (!ks.removed && chosen.count(group_of(ks)) == 0)
      return &ks;
  return nullptr;
}

} // namespace

bool may_grow(const keyspace& ks, const epoch& x) {
  return has_feature(x.version, feature::default_replication) && !ks.is_cache()
         && ks.replication.total != 0
         && ks.replication.total < default_replicas;
}

void mark_default_replications(epoch& x, const std::set<std::string>& names) {
  for (auto& ks : x.keyspaces)
    if (names.count(ks.name) != 0 && ks.own_group == 0 && may_grow(ks, x))
      ks.has_default_replication = true;
}

bool is_growth_due(const epoch& x) {
  return next_to_grow(x) != nullptr && make_next(x, grow_replication{}).next;
}

std::string change(epoch& next, const grow_replication&) {
  const auto* ks = next_to_grow(next);
  if (ks == nullptr)
    return "no default replication can grow now";
  alter_keyspace larger;
  larger.name = ks->name;
  larger.replication = replication_spec{default_replicas, {}};
  larger.together = true;
  return change(next, larger);
}

} // namespace covey::core
