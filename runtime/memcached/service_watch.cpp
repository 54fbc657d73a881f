#include "covey/runtime/memcached/service_watch.hpp"

#include "covey/actors/ports/availability.hpp"

#include <utility>

namespace covey::runtime {

service_watch::service_watch(const keyspace_host& host,
                             const node_context& node, std::string keyspace)
  : host_(host), node_(node), keyspace_(std::move(keyspace)),
    timer_(node.wall_us()) {}

bool service_watch::can_serve() const {
  const auto* ks = host_.view().find_keyspace(keyspace_);
  // No other node would do better, and the error replies explain the cause.
  if (ks == nullptr || (!ks->is_cache() && !ks->is_linearizable()))
    return true;
  auto members = reachable_from(host_);
  if (ks->is_cache())
    return failed_slots(members, {ks->id, {}}) == 0;
  const auto& partitions = node_.cluster.partition_hosts;
  if (!is_in_minority(members))
    return !partitions.is_stranded(ks->instance);
  for (auto& x : partitions.replicas())
    if (x.keyspace == ks->id && x.has_copy)
      members.voters[{ks->id, x.partition}]
        = {x.voter_count, std::move(x.voters)};
  return failed_slots(members, {ks->id, {}}) == 0;
}

bool service_watch::is_out_of_service() {
  auto was_out = timer_.is_out_of_service();
  if (auto now_us = node_.wall_us(); timer_.is_check_due(now_us))
    timer_.check(now_us, can_serve(),
                 has_leaders(host_, core::keyspace_id(keyspace_)));
  auto is_out = timer_.is_out_of_service();
  if (is_out == was_out || node_.worker.index != 0)
    return is_out;
  if (is_out)
    node_.log->warn(
      "memcached-gateway: closing all connections, because this node cannot "
      "reach the members that keyspace {} needs; start or reconnect them, or "
      "run 'covey remove --force' if they are lost",
      keyspace_);
  else
    node_.log->info("memcached-gateway: accepting connections again");
  return is_out;
}

} // namespace covey::runtime
