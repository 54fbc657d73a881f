// What clients that know the slots of a Redis Cluster ask: they then send each
// key to a home of it. Any other node answers it as well.

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/failover_watch.hpp"
#include "covey/actors/redis/slot_map.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <initializer_list>

namespace covey::redis {

namespace {

using core::member_index;
using core::reply;

std::vector<slot_run> runs_of(const redis_call& call) {
  return slot_map(call.host, scope_of(call.host, call.client));
}

void append(std::string& out, std::initializer_list<std::string_view> parts) {
  for (auto x : parts)
    out += x;
}

reply node_of(const redis_host& host, member_index m) {
  return reply::array({reply::bulk(host.redis_address(m)),
                       reply::integer(host.redis_port(m)),
                       reply::bulk(node_id(host, m)), reply::array()});
}

void slots(const redis_call& call) {
  std::vector<reply> result;
  for (const auto& run : runs_of(call))
    result.push_back(
      reply::array({reply::integer(run.first), reply::integer(run.last),
                    node_of(call.host, run.home)}));
  call.done(reply::array(std::move(result)));
}

void shards(const redis_call& call) {
  std::map<member_index, std::vector<reply>> by_home;
  for (const auto& run : runs_of(call)) {
    by_home[run.home].push_back(reply::integer(run.first));
    by_home[run.home].push_back(reply::integer(run.last));
  }
  std::vector<reply> result;
  for (auto& [m, ranges] : by_home) {
    auto address = call.host.redis_address(m);
    auto node = reply::map(
      {reply::bulk("id"), reply::bulk(node_id(call.host, m)),
       reply::bulk("port"), reply::integer(call.host.redis_port(m)),
       reply::bulk("ip"), reply::bulk(address), reply::bulk("endpoint"),
       reply::bulk(address), reply::bulk("role"), reply::bulk("master"),
       reply::bulk("replication-offset"), reply::integer(0),
       reply::bulk("health"), reply::bulk("online")});
    result.push_back(
      reply::map({reply::bulk("slots"), reply::array(std::move(ranges)),
                  reply::bulk("nodes"), reply::array({std::move(node)})}));
  }
  call.done(reply::array(std::move(result)));
}

void nodes(const redis_call& call) {
  std::map<member_index, std::string> ranges;
  for (auto m : redis_members(call.host))
    ranges[m];
  for (const auto& run : runs_of(call)) {
    append(ranges[run.home], {" ", std::to_string(run.first)});
    if (run.first != run.last)
      append(ranges[run.home], {"-", std::to_string(run.last)});
  }
  std::string result;
  for (const auto& [m, slots] : ranges) {
    auto port = std::to_string(call.host.redis_port(m));
    append(result,
           {node_id(call.host, m), " ", call.host.redis_address(m), ":", port,
            "@", port, m == call.host.self() ? " myself,master" : " master",
            " - 0 0 ", std::to_string(call.host.view().id().number),
            " connected", slots, "\n"});
  }
  call.done(reply::bulk(std::move(result)));
}

void cluster_info(const redis_call& call) {
  auto runs = runs_of(call);
  std::vector<bool> seen(call.host.view().members());
  for (const auto& run : runs)
    seen[run.home] = true;
  auto n = std::to_string(std::count(seen.begin(), seen.end(), true));
  auto epoch = std::to_string(call.host.view().id().number);
  auto failed
    = failed_slots(reachable_from(call.host), scope_of(call.host, call.client));
  call.done(
    reply::bulk(std::string{"cluster_enabled:1\r\ncluster_state:"}
                + (failed > 0 ? "fail" : "ok")
                + "\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:"
                + std::to_string(core::slot_count - failed)
                + "\r\ncluster_slots_pfail:0\r\ncluster_slots_fail:"
                + std::to_string(failed) + "\r\ncluster_known_nodes:" + n
                + "\r\ncluster_size:" + n + "\r\ncluster_current_epoch:" + epoch
                + "\r\ncluster_my_epoch:" + epoch + "\r\n"));
}

/// A client that gets a map of the minority forgets the other nodes for good,
/// so this does not wait until the node counts as cut off.
bool lacks_full_map(const redis_call& call) {
  auto scope = scope_of(call.host, call.client);
  return call.host.failover().closes_connections
         && has_leaders(call.host, scope.keyspace)
         && is_cut_off(reachable_from(call.host), scope);
}

void cluster(redis_call& call) {
  auto part = core::lower(call.arguments[1]);
  if (!call.host.is_cluster())
    call.done(reply::error("ERR This instance has cluster support disabled"));
  else if ((part == "slots" || part == "shards") && lacks_full_map(call))
    disconnect(call);
  else if (part == "slots")
    slots(call);
  else if (part == "shards")
    shards(call);
  else if (part == "nodes")
    nodes(call);
  else if (part == "info")
    cluster_info(call);
  else if (part == "myid")
    call.done(reply::bulk(node_id(call.host, call.host.self())));
  else if (part == "keyslot" && call.arguments.size() == 3)
    call.done(reply::integer(core::slot_of(call.arguments[2], true)));
  else
    call.done(reply::error("ERR unknown subcommand '"
                           + call.arguments[1].substr(0, 128)
                           + "'. Try CLUSTER HELP."));
}

} // namespace

void add_cluster_commands(command_rows& out) {
  out.insert(out.end(),
             {core::command_spec{"cluster", -2, flag::read, cluster}});
}

} // namespace covey::redis
