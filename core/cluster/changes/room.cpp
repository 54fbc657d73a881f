#include "covey/core/cluster/changes/room.hpp"

#include "covey/core/cluster/ring/ring.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Each data centre by itself: no other one stands in for it.
bool can_hold(const std::vector<member>& members, const replication_spec& x) {
  for (const auto& [name, replicas] : x.per_data_centre) {
    auto there = std::count_if(members.begin(), members.end(),
                               [&name = name](const member& m) {
                                 return holds_slots(m) && m.data_centre == name;
                               });
    if (there < static_cast<ptrdiff_t>(replicas))
      return false;
  }
  return homes_of(members, x) >= x.replicas();
}

} // namespace

bool moves_too_much(const epoch& x) {
  if (x.changes.empty())
    return false;
  auto after = members_after_change(x);
  return std::any_of(
    x.keyspaces.begin(), x.keyspaces.end(), [&](const keyspace& k) {
      const auto& next = replication_after_change(x, k);
      return k.replication.replicas() + next.replicas() > ring::max_homes
             && most_homes(ring_before_change(x, k.replication),
                           ring{after, next})
                  > ring::max_homes;
    });
}

std::string lacks_more(const epoch& from, const epoch& next) {
  auto target = target_of(from);
  for (const auto& k : next.keyspaces) {
    const auto* old = from.find_keyspace(k.name);
    auto is_old
      = old != nullptr
        && (old->replication == k.replication
            || target.find_keyspace(k.name)->replication == k.replication);
    auto lacks = is_old ? homes_of(next.members, k.replication)
                            < std::min(homes_of(from.members, k.replication),
                                       homes_of(target.members, k.replication))
                        : !can_hold(next.members, k.replication);
    if (lacks)
      return "keyspace " + k.name + ": replication " + to_string(k.replication)
             + " exceeds the number of remaining members; add members first";
  }
  return {};
}

} // namespace covey::core
