#include "covey/runtime/config/config_shortcuts.hpp"

#include "covey/runtime/config/config_cluster.hpp"

#include <algorithm>
#include <set>

namespace covey::runtime {

namespace {

using setting_map = std::map<std::string, std::string>;

// A single preset leaves `serves` empty, so that it founds the same epoch as in
// release 0.4.

void bind_linearizable(const std::string& name, const std::string& port,
                       setting_map& out) {
  out["keyspaces." + name + ".serves"] = port;
  // The default depends on whether all members have started by then.
  out["keyspaces." + name + ".stale-reads"] = "auto";
}

void add_redis_preset(bool is_combined, setting_map& out) {
  constexpr int databases = 16;
  out["redis.port"] = "6379";
  out["redis.cluster"] = "false";
  out["limits.value-bytes"] = "16777216";
  for (int i = 0; i < databases; ++i) {
    auto name = i == 0 ? "default" : "db" + std::to_string(i);
    out["redis.databases"] += name + ',';
    out["keyspaces." + name + ".policy"] = "linearizable";
    if (is_combined)
      bind_linearizable(name, "redis:" + std::to_string(i), out);
  }
}

void add_memcached_preset(bool is_combined, setting_map& out) {
  out["memcached.port"] = "11211";
  if (!is_combined) {
    out["keyspaces.default.policy"] = "cache";
    return;
  }
  out["memcached.keyspace"] = "memcached";
  out["keyspaces.memcached.policy"] = "cache";
  out["keyspaces.memcached.serves"] = "memcached";
}

void add_dynamodb_preset(bool is_combined, setting_map& out) {
  out["dynamodb.port"] = "8000";
  out["keyspaces.dynamodb.policy"] = "linearizable";
  out["keyspaces.dynamodb.ordered"] = "true";
  out["keyspaces.dynamodb.splits"] = "auto";
  if (is_combined)
    bind_linearizable("dynamodb", "dynamodb", out);
}

} // namespace

implied_settings preset_settings(const text_list& names) {
  const std::set<std::string> distinct{names.begin(), names.end()};
  auto is_combined = distinct.size() > 1;
  setting_map out{{"redis.port", "0"}};
  if (is_combined)
    out["http.port"] = "7201";
  for (const auto& name : distinct)
    if (name == "redis")
      add_redis_preset(is_combined, out);
    else if (name == "memcached")
      add_memcached_preset(is_combined, out);
    else if (name == "dynamodb")
      add_dynamodb_preset(is_combined, out);
    else
      return {{},
              "the preset \"" + name
                + "\" is unknown; use redis, memcached or dynamodb, or several "
                  "of them with commas"};
  return {out, {}};
}

bool is_single_node(const node_config& config) {
  return config.setting_sources.count("cluster.members") == 0
         && config.setting_sources.count("cluster.join") == 0;
}

void derive_cluster_port(const text_list& presets, node_config& config) {
  // Redis Cluster has its bus at an offset of 10,000.
  constexpr uint32_t offset = 11'000;
  auto& redis = config.redis;
  if (config.written_settings.count("redis.cluster-port") > 0) {
    config.advertises_cluster_port = redis.cluster_port != 0;
    return;
  }
  // Elsewhere a firewall or a port mapping may keep cluster clients from
  // reaching a port that no setting names.
  config.advertises_cluster_port
    = redis.cluster && is_loopback(listen_host(config.node, redis))
      && redis.announce_address.empty() && redis.announce_port == 0;
  auto port = redis.port + offset;
  const std::set<uint32_t> taken{config.node.port, config.http.port,
                                 redis.sentinel_port, config.memcached.port,
                                 config.dynamodb.port};
  config.is_cluster_port_implied
    = redis.port != 0 && port <= UINT16_MAX && taken.count(port) == 0
      && (config.advertises_cluster_port || !config.has_file
          || std::count(presets.begin(), presets.end(), "redis") > 0);
  if (config.is_cluster_port_implied)
    redis.cluster_port = static_cast<uint16_t>(port);
}

} // namespace covey::runtime
