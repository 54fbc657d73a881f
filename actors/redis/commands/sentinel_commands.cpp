// SENTINEL and ROLE: every node is also a sentinel of its cluster.

#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/services/failover_watch.hpp"
#include "covey/actors/redis/services/slot_map.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/subcommands.hpp"

namespace covey::redis {

namespace {

using core::reply;
using sentinel_fields = std::vector<std::pair<const char*, std::string>>;

/// Client libraries parse these fields as numbers, so all must be present.
reply describe_instance(const redis_host& host, core::member_index m,
                        std::string name, const char* role,
                        const sentinel_fields& further) {
  sentinel_fields fields{{"name", std::move(name)},
                         {"ip", host.redis_address(m)},
                         {"port", std::to_string(host.redis_port(m))},
                         {"runid", node_id(host, m)},
                         {"flags", role},
                         {"link-pending-commands", "0"},
                         {"link-refcount", "1"},
                         {"last-ping-sent", "0"},
                         {"last-ok-ping-reply", "0"},
                         {"last-ping-reply", "0"},
                         {"down-after-milliseconds", "3000"}};
  fields.insert(fields.end(), further.begin(), further.end());
  auto result = reply::map({});
  for (auto& [field, value] : fields) {
    result.items.push_back(reply::bulk(field));
    result.items.push_back(reply::bulk(std::move(value)));
  }
  return result;
}

reply describe_master(const redis_host& host, const std::string& name) {
  auto members = redis_members(host).size();
  auto others = std::to_string(members - 1);
  return describe_instance(
    host, sentinel_master(host), name, "master",
    {{"role-reported", "master"},
     {"config-epoch", std::to_string(host.view().id().number)},
     {"num-slaves", others},
     {"num-other-sentinels", others},
     {"quorum", std::to_string(members / 2 + 1)}});
}

reply describe_replicas(const redis_host& host) {
  auto master = sentinel_master(host);
  auto result = reply::array();
  for (auto m : redis_members(host))
    if (m != master)
      result.items.push_back(describe_instance(
        host, m,
        host.redis_address(m) + ':' + std::to_string(host.redis_port(m)),
        "slave",
        {{"role-reported", "slave"},
         {"master-link-down-time", "0"},
         {"master-link-status", "ok"},
         {"master-host", host.redis_address(master)},
         {"master-port", std::to_string(host.redis_port(master))},
         {"slave-priority", "100"},
         {"slave-repl-offset", "0"}}));
  return result;
}

reply describe_sentinels(const redis_host& host) {
  auto result = reply::array();
  for (auto m : redis_members(host))
    if (m != host.self())
      result.items.push_back(
        describe_instance(host, m, node_id(host, m), "sentinel", {}));
  return result;
}

/// The cluster has one master, so any name stands for it.
reply about_master(const redis_host& host, const std::string& part,
                   const std::string& name) {
  if (part == "master")
    return describe_master(host, name);
  if (part == "replicas" || part == "slaves")
    return describe_replicas(host);
  if (part == "sentinels")
    return describe_sentinels(host);
  if (part == "ckquorum")
    return reply::status("OK " + std::to_string(redis_members(host).size())
                         + " usable Sentinels. Quorum and failover "
                           "authorization can be reached");
  auto m = sentinel_master(host);
  return reply::array({reply::bulk(host.redis_address(m)),
                       reply::bulk(std::to_string(host.redis_port(m)))});
}

reply sentinel_subcommand(const redis_host& host,
                          const failover_watch& failover,
                          const std::vector<std::string>& line) {
  static const std::map<std::string, size_t> arities{
    {"ckquorum", 3}, {"get-master-addr-by-name", 3},
    {"help", 2},     {"master", 3},
    {"masters", 2},  {"myid", 2},
    {"replicas", 3}, {"sentinels", 3},
    {"slaves", 3}};
  auto part = core::lower(line[1]);
  auto arity = arities.find(part);
  if (arity == arities.end())
    return core::unknown_subcommand(line);
  if (line.size() != arity->second)
    return core::wrong_arity("sentinel|" + part);
  if (part == "help")
    return core::list_subcommands(
      {"CKQUORUM name", "GET-MASTER-ADDR-BY-NAME name", "MASTER name",
       "MASTERS", "MYID", "REPLICAS name", "SENTINELS name"});
  if (part == "myid")
    return reply::bulk(node_id(host, host.self()));
  if (part == "ckquorum" && failover.is_in_minority())
    return reply::error("NOQUORUM this node cannot reach a majority");
  if (part != "masters")
    return about_master(host, part, line[2]);
  auto result = reply::array();
  for (const auto& name : failover.master_names)
    result.items.push_back(describe_master(host, name));
  return result;
}

void sentinel(redis_call& call, const failover_watch& failover) {
  if (failover.must_leave(0) && core::lower(call.arguments[1]) != "ckquorum")
    return disconnect(call);
  auto result = sentinel_subcommand(call.host, failover, call.arguments);
  // Only the Redis ports of the other nodes are known, which such a client
  // would take for data servers.
  if (call.client.is_on_sentinel_port
      && core::lower(call.arguments[1]) == "sentinels")
    result.items.clear();
  call.done(std::move(result));
}

/// Every node accepts writes, so only one that is cut off is not a master.
void role(redis_call& call, const failover_watch& failover) {
  if (call.client.is_on_sentinel_port) {
    auto names = reply::array();
    for (const auto& name : failover.master_names)
      names.items.push_back(reply::bulk(name));
    return call.done(reply::array({reply::bulk("sentinel"), std::move(names)}));
  }
  call.done(
    failover.is_cut_off(call.client.database)
      ? reply::array({reply::bulk("slave"), reply::bulk("?"), reply::integer(0),
                      reply::bulk("connect"), reply::integer(-1)})
      : reply::array(
        {reply::bulk("master"), reply::integer(0), reply::array()}));
}

} // namespace

void add_sentinel_commands(command_rows& out) {
  out.insert(out.end(), {{"sentinel", -2, flag::read, handle<sentinel>},
                         {"role", 1, flag::read, handle<role>}});
}

} // namespace covey::redis
