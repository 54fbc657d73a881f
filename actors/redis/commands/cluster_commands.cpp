// What clients that know the slots of a Redis Cluster ask: they then send each
// key to a home of it. Any other node answers it as well.

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/commands/keyspace_commands.hpp"
#include "covey/actors/redis/services/failover_watch.hpp"
#include "covey/actors/redis/services/slot_map.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/subcommands.hpp"

#include <algorithm>
#include <initializer_list>
#include <set>

namespace covey::redis {

namespace {

using core::member_index;
using core::reply;

uint16_t cluster_port_of(redis_host& host, member_index m) {
  const auto& node = host.shared();
  return m == host.self() ? node.cluster_port : node.cluster_ports.at(m).load();
}

/// Whether the map sends the client of `call` to the cluster ports.
bool names_cluster_ports(const redis_call& call) {
  auto& host = call.host;
  if (!host.is_cluster())
    return true;
  auto members = redis_members(host);
  return (call.client.is_on_cluster_port
          || host.shared().advertises_cluster_ports)
         && std::all_of(members.begin(), members.end(), [&host](auto m) {
              return cluster_port_of(host, m) != 0;
            });
}

std::vector<slot_run> runs_of(const redis_call& call) {
  auto runs = slot_map(call.host, call.client);
  return names_cluster_ports(call) ? runs : with_one_master(runs);
}

void append(std::string& out, std::initializer_list<std::string_view> parts) {
  for (auto x : parts)
    out += x;
}

/// Like Valkey, this omits a zone that is of no use, because some clients
/// reject fields that they do not know.
reply with_zone(const redis_host& host, member_index m, reply fields) {
  if (!host.view().spans_data_centres())
    return fields;
  fields.items.push_back(reply::bulk("availability-zone"));
  fields.items.push_back(reply::bulk(host.view().at(m).data_centre));
  return reply::map(std::move(fields.items));
}

/// The port at which the client of `call` should reach a member.
uint16_t port_of(const redis_call& call, member_index m) {
  uint16_t port = names_cluster_ports(call) ? cluster_port_of(call.host, m) : 0;
  return port != 0 ? port : call.host.redis_port(m);
}

reply node_of(const redis_call& call, member_index m) {
  const auto& host = call.host;
  return reply::array(
    {reply::bulk(host.redis_address(m)), reply::integer(port_of(call, m)),
     reply::bulk(node_id(host, m)), with_zone(host, m, reply::array())});
}

/// redis-py takes a node's role from its first or last entry, depending on the
/// version, and loads scripts only on masters. A master that is also a replica
/// therefore gets entries for single slots before and after all others.
std::vector<slot_run> with_clear_roles(std::vector<slot_run> runs) {
  std::set<member_index> replicas;
  for (const auto& run : runs)
    replicas.insert(run.replicas.begin(), run.replicas.end());
  std::vector<slot_run> before;
  std::vector<slot_run> after;
  for (auto& run : runs)
    if (run.last - run.first >= 2 && replicas.erase(run.home) > 0) {
      before.push_back({run.first, run.first, run.home});
      after.push_back({run.last, run.last, run.home});
      ++run.first;
      --run.last;
    }
  runs.insert(runs.begin(), before.begin(), before.end());
  runs.insert(runs.end(), after.begin(), after.end());
  return runs;
}

void slots(const redis_call& call) {
  auto result = reply::array();
  for (const auto& run : with_clear_roles(runs_of(call))) {
    auto& entry = result.items.emplace_back(
      reply::array({reply::integer(run.first), reply::integer(run.last),
                    node_of(call, run.home)}));
    for (auto m : run.replicas)
      entry.items.push_back(node_of(call, m));
  }
  call.done(std::move(result));
}

reply shard_node_of(const redis_call& call, member_index m, const char* role) {
  const auto& host = call.host;
  auto address = host.redis_address(m);
  return with_zone(
    host, m,
    reply::map({reply::bulk("id"), reply::bulk(node_id(host, m)),
                reply::bulk("port"), reply::integer(port_of(call, m)),
                reply::bulk("ip"), reply::bulk(address),
                reply::bulk("endpoint"), reply::bulk(address),
                reply::bulk("role"), reply::bulk(role),
                reply::bulk("replication-offset"), reply::integer(0),
                reply::bulk("health"), reply::bulk("online")}));
}

/// A shard consists of all partitions with the same leader.
void shards(const redis_call& call) {
  std::map<member_index, std::vector<reply>> by_home;
  std::map<member_index, std::set<member_index>> replicas;
  for (const auto& run : runs_of(call)) {
    by_home[run.home].push_back(reply::integer(run.first));
    by_home[run.home].push_back(reply::integer(run.last));
    replicas[run.home].insert(run.replicas.begin(), run.replicas.end());
  }
  std::vector<reply> result;
  for (auto& [home, ranges] : by_home) {
    auto members = reply::array({shard_node_of(call, home, "master")});
    for (auto m : replicas[home])
      members.items.push_back(shard_node_of(call, m, "replica"));
    result.push_back(
      reply::map({reply::bulk("slots"), reply::array(std::move(ranges)),
                  reply::bulk("nodes"), std::move(members)}));
  }
  call.done(reply::array(std::move(result)));
}

/// A line of CLUSTER NODES.
struct node_line {
  /// Only a replica has one.
  std::optional<member_index> master;
  std::string text;
};

/// This format gives a node one role and one master, so a node that leads any
/// partition is not listed as a replica.
std::map<member_index, node_line> node_lines(const redis_call& call) {
  std::map<member_index, std::string> ranges;
  std::map<member_index, member_index> masters;
  for (auto m : redis_members(call.host))
    ranges[m];
  for (const auto& run : runs_of(call)) {
    append(ranges[run.home], {" ", std::to_string(run.first)});
    if (run.first != run.last)
      append(ranges[run.home], {"-", std::to_string(run.last)});
    for (auto m : run.replicas)
      masters.emplace(m, run.home);
  }
  std::map<member_index, node_line> result;
  for (const auto& [m, slots] : ranges) {
    auto& line = result[m];
    if (slots.empty() && masters.count(m) > 0)
      line.master = masters[m];
    auto port = std::to_string(port_of(call, m));
    auto role
      = line.master ? "slave " + node_id(call.host, *line.master) : "master -";
    append(line.text,
           {node_id(call.host, m), " ", call.host.redis_address(m), ":", port,
            "@", port, m == call.host.self() ? " myself," : " ", role, " 0 0 ",
            std::to_string(call.host.view().id().number), " connected", slots});
  }
  return result;
}

void nodes(const redis_call& call) {
  std::string result;
  for (const auto& [m, line] : node_lines(call))
    append(result, {line.text, "\n"});
  call.done(reply::bulk(std::move(result)));
}

reply replicas_of_node(const redis_call& call) {
  const auto& id = call.arguments[2];
  auto result = reply::error("ERR Unknown node " + id.substr(0, 128));
  auto found = reply::array();
  for (auto& [m, line] : node_lines(call)) {
    if (node_id(call.host, m) == id)
      result = line.master
                 ? reply::error("ERR The specified node is not a master")
                 : reply{};
    if (line.master && node_id(call.host, *line.master) == id)
      found.items.push_back(reply::bulk(std::move(line.text)));
  }
  return result.is_error() ? result : found;
}

/// COUNTKEYSINSLOT, or with a fourth argument GETKEYSINSLOT. Only the slot's
/// master has keys.
void keys_in_slot(redis_call& call) {
  auto is_list = call.arguments.size() == 4;
  auto slot = core::to_integer(call.arguments[2]);
  auto limit = is_list ? core::to_integer(call.arguments[3]) : 0;
  if (!slot || !limit)
    return call.done(reply::error(core::not_an_integer));
  if (*slot < 0 || *slot >= core::slot_count || *limit < 0)
    return call.done(reply::error(is_list ? "ERR Invalid slot or number of keys"
                                          : "ERR Invalid slot"));
  auto runs = runs_of(call);
  if (std::none_of(runs.begin(), runs.end(), [&](const slot_run& x) {
        return x.home == call.host.self() && x.first <= *slot
               && *slot <= x.last;
      }))
    return call.done(is_list ? reply::array() : reply::integer(0));
  report_slot(call, static_cast<uint32_t>(*slot),
              is_list ? std::optional{static_cast<size_t>(*limit)}
                      : std::nullopt);
}

void cluster_info(const redis_call& call) {
  auto runs = runs_of(call);
  std::vector<bool> seen(call.host.view().members());
  for (const auto& run : runs)
    seen[run.home] = true;
  auto masters = std::to_string(std::count(seen.begin(), seen.end(), true));
  for (const auto& run : runs)
    for (auto m : run.replicas)
      seen[m] = true;
  auto known = std::to_string(std::count(seen.begin(), seen.end(), true));
  auto epoch = std::to_string(call.host.view().id().number);
  auto scope = scope_of(call.host, call.client);
  auto failed = failed_slots(reachable_for(call.host, scope.keyspace), scope);
  call.done(
    reply::bulk(std::string{"cluster_enabled:1\r\ncluster_state:"}
                + (failed > 0 ? "fail" : "ok")
                + "\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:"
                + std::to_string(core::slot_count - failed)
                + "\r\ncluster_slots_pfail:0\r\ncluster_slots_fail:"
                + std::to_string(failed) + "\r\ncluster_known_nodes:" + known
                + "\r\ncluster_size:" + masters + "\r\ncluster_current_epoch:"
                + epoch + "\r\ncluster_my_epoch:" + epoch + "\r\n"));
}

/// A client that gets a map of the minority forgets the other nodes for good,
/// so this does not wait until the node counts as cut off.
bool lacks_full_map(const redis_call& call, const failover_watch& failover) {
  auto scope = scope_of(call.host, call.client);
  return failover.closes_connections && has_leaders(call.host, scope.keyspace)
         && is_cut_off(reachable_for(call.host, scope.keyspace), scope);
}

void cluster(redis_call& call, const failover_watch& failover) {
  auto part = core::lower(call.arguments[1]);
  auto count = call.arguments.size();
  if (!call.host.is_cluster() && !call.client.is_on_cluster_port)
    call.done(reply::error("ERR This instance has cluster support disabled"));
  else if ((part == "slots" || part == "shards")
           && lacks_full_map(call, failover))
    disconnect(call);
  else if (part == "slots")
    slots(call);
  else if (part == "shards")
    shards(call);
  else if (part == "nodes")
    nodes(call);
  else if (part == "info")
    cluster_info(call);
  else if (part == "myid" || part == "myshardid")
    call.done(reply::bulk(node_id(call.host, call.host.self())));
  else if (part == "keyslot" && count == 3)
    call.done(reply::integer(core::slot_of(call.arguments[2], true)));
  else if ((part == "replicas" || part == "slaves") && count == 3)
    call.done(replicas_of_node(call));
  else if ((part == "countkeysinslot" && count == 3)
           || (part == "getkeysinslot" && count == 4))
    keys_in_slot(call);
  else if (part == "help")
    call.done(core::list_subcommands(
      {"COUNTKEYSINSLOT slot", "GETKEYSINSLOT slot count", "INFO",
       "KEYSLOT key", "MYID", "MYSHARDID", "NODES", "REPLICAS id", "SHARDS",
       "SLOTS"}));
  else
    call.done(core::unknown_subcommand(call.arguments));
}

} // namespace

void add_cluster_commands(command_rows& out) {
  out.insert(out.end(), {core::command_spec{"cluster", -2, flag::spans_workers,
                                            handle<cluster>}});
}

} // namespace covey::redis
