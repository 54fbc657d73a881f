#include "covey/actors/node/cluster_load.hpp"

#include "covey/core/cluster/changes/disk_model.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"

namespace covey {

namespace {

core::health health_of_member(const node_context& node, core::member_index m) {
  return m == node.self
           ? core::health::up
           : static_cast<core::health>(node.cluster.peers[m].health.load());
}

core::member_disk disk_of_member(const node_context& node,
                                 core::member_index m) {
  const auto& peer = node.cluster.peers[m];
  auto told = peer.told.get();
  auto room = m == node.self ? node.disk.room.load() : told.disk_room;
  if (room == UINT64_MAX)
    return {};
  // Release 0.6.0 reports no capacity, and neither does a node in its first
  // second.
  auto capacity
    = told.disk_capacity != 0 ? told.disk_capacity : told.disk_used + room;
  return {std::max({capacity, room, uint64_t{1}}), room, told.disk_used,
          health_of_member(node, m) == core::health::up
            && peer.sickness == core::sickness::none};
}

} // namespace

core::cluster_space cluster_space_of(const node_context& node,
                                     const core::cluster_view& view) {
  core::cluster_space result;
  if (!node.counts_data)
    return result;
  for (core::member_index m = 0; m < view.members(); ++m)
    result.disks.push_back(disk_of_member(node, m));
  for (const auto& ks : view.keyspaces()) {
    if (ks.removed)
      continue;
    auto total = node.cluster.meters.of(ks.id).total.lock();
    result.is_counted = result.is_counted && total->data.is_complete;
    if (!ks.is_linearizable() && total->data.bytes != 0)
      result.group_bytes[ks.group] += total->data.bytes;
    for (const auto& x : total->data.partitions)
      result.partition_bytes[{ks.instance, x.id}] = x.bytes;
  }
  result.disk_ratio = core::measure_disk_ratio(view, result);
  return result;
}

std::vector<core::node_load> node_loads_of(const node_context& node,
                                           const core::cluster_view& view) {
  std::vector<core::node_load> result;
  for (core::member_index m = 0; m < view.members(); ++m) {
    if (!core::holds_slots(view.at(m)))
      continue;
    auto told = node.cluster.peers[m].told.get();
    auto& x = result.emplace_back();
    x.who = m;
    x.up = health_of_member(node, m) == core::health::up;
    x.down = health_of_member(node, m) == core::health::down;
    x.tells = told.known;
    x.busy = told.busy_permille / 1000.0;
    x.requests_per_s = told.requests_per_s;
    x.p99_us = told.p99_us;
    x.disk_used = told.disk_used;
    x.disk_free = core::usable_free_bytes(told.disk_used, told.disk_free,
                                          told.disk_capacity);
    x.may_scale = told.may_scale;
  }
  return result;
}

} // namespace covey
