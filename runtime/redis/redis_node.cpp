
#include "covey/runtime/redis/redis_node.hpp"

#include "covey/actors/node/keyspace_meters.hpp"
#include "covey/core/redis/port_statistics.hpp"
#include "covey/runtime/redis/process_figures.hpp"

namespace covey::runtime {

void redis_node::attach(std::shared_ptr<redis_gateway_config> settings,
                        node_context_ptr worker) {
  config_ = std::move(settings);
  node_ = std::move(worker);
  view_ = node_->newest_view();
  random_.seed(std::random_device{}());
}

void redis_node::end_request(size_t database, const ended_request& x) {
  if (!x.verb)
    return covey::end_request(*node_, nullptr, x);
  auto& worker = node_->worker;
  const auto& keyspace = keyspace_name_of(database);
  auto id = keyspace_id_of(database);
  covey::end_request(*node_,
                     &config_->latencies[worker.index]->of(id, keyspace), x);
  // Other policies count at the coordinator.
  if (const auto* ks = view_->find_keyspace(id);
      ks != nullptr && ks->is_linearizable() && x.verb != client_verb::scan)
    ++(x.verb == client_verb::put ? worker.counters.puts
                                  : worker.counters.gets);
}

std::map<uint32_t, redis::partition_roles>
redis_node::roles(uint32_t keyspace) const {
  std::map<uint32_t, redis::partition_roles> result;
  for (auto& x : node_->cluster.partition_hosts.replicas()) {
    if (x.keyspace != keyspace)
      continue;
    auto& known = result[x.partition];
    known.leader = x.leader;
    known.is_leader_new = node_->wall_us() < x.leader_new_until_us;
    if (x.has_copy)
      known.voters = {x.voter_count, std::move(x.voters)};
  }
  return result;
}

bool redis_node::is_sick(core::member_index m) const {
  if (core::sickness cause = node_->cluster.peers[m].sickness;
      cause != core::sickness::none
      && core::repels_clients(cause, view_->spans_data_centres()))
    return true;
  const auto* ks
    = m == self() ? view_->find_keyspace(databases().front()) : nullptr;
  return ks != nullptr
         && node_->cluster.partition_hosts.is_stranded(ks->instance);
}

uint16_t redis_node::redis_port(core::member_index m) const {
  const auto& node = *node_;
  if (m == node.self)
    return node.announced_redis_port;
  // Clients would go on asking one that is gone.
  return node.cluster.peers[m].up ? node.cluster.peers[m].redis_port.load() : 0;
}

std::string redis_node::redis_address(core::member_index m) const {
  const auto& node = *node_;
  if (m == node.self && !node.announced_redis_host.empty())
    return node.announced_redis_host;
  auto announced = std::atomic_load(&node.cluster.peers[m].redis_host);
  return announced ? *announced : view().at(m).host;
}

std::map<std::string, std::string> redis_node::figures(size_t database) const {
  // Tools compare used_memory with maxmemory, so both must count the same
  // bytes.
  std::optional<uint64_t> used;
  const auto* ks = view_->find_keyspace(keyspace_id_of(database));
  if (ks != nullptr && ks->is_cache())
    used = node_->cluster.meters.of(ks->id).local.lock()->bytes;
  else if (ks != nullptr && ks->evicts())
    used = node_->cluster.meters.of(ks->id).total_bytes;
  auto result = process_figures(
    *node_, (now_us() - config_->started_us) / 1'000'000, used);
  result["Clients"]
    += core::info_line("maxclients", config_->max_clients.get());
  return result;
}

std::map<std::string, std::string> redis_node::settings() const {
  return {
    {"maxclients", std::to_string(config_->max_clients.get())},
    {"port", std::to_string(node_->redis_port)},
    {"proto-max-bulk-len", std::to_string(config_->max_value_bytes.get())},
    {"timeout", std::to_string((config_->idle_ms + 999) / 1000)}};
}

} // namespace covey::runtime
