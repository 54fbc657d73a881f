// What clients that know the slots of a Redis Cluster ask: they then send each
// key to a home of it. Any other node answers it as well.

#include "covey/actors/frontend/availability.hpp"
#include "covey/actors/redis/redis_commands.hpp"
#include "covey/core/changes/partition_placement.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <initializer_list>

namespace covey::redis {

namespace {

using core::member_index;
using core::reply;

constexpr size_t runs_a_member = 8;

/// Slots in a row that one member is a home of.
struct slot_run {
  uint32_t first = 0;
  uint32_t last = 0;
  member_index home = 0;
};

/// As few runs as can be, since clients ask for them again and again: any home
/// will do. Of those that a run could name it is the one with the fewest slots.
/// With `local`, only replicas in this node's data centre are named.
std::vector<slot_run> runs_of(const redis_host& host,
                              const core::placed_keyspace& ks, bool local) {
  const auto& data_centre = host.view().at(host.self()).data_centre;
  std::vector<slot_run> result;
  std::vector<uint32_t> slots(host.view().members());
  std::vector<member_index> common;
  auto homes_at = [&](uint32_t slot) {
    auto list = ks.at(static_cast<uint16_t>(slot));
    std::vector<member_index> homes;
    for (uint32_t i = 0; i < list.homes; ++i)
      if (host.redis_port(list[i]) != 0
          && (!local || host.view().at(list[i]).data_centre == data_centre))
        homes.push_back(list[i]);
    // Every node answers for every key.
    if (homes.empty())
      homes.push_back(host.self());
    return homes;
  };
  // Else one home would be named for all where every member is one of all.
  auto longest = core::slot_count / (runs_a_member * slots.size()) + 1;
  uint32_t first = 0;
  auto close = [&](uint32_t end) {
    if (common.empty())
      return;
    auto home
      = *std::min_element(common.begin(), common.end(), [&](auto x, auto y) {
          return slots[x] < slots[y];
        });
    slots[home] += end - first;
    result.push_back({first, end - 1, home});
  };
  for (uint32_t slot = 0; slot < core::slot_count; ++slot) {
    auto homes = homes_at(slot);
    std::vector<member_index> both;
    for (auto m : common)
      if (std::find(homes.begin(), homes.end(), m) != homes.end())
        both.push_back(m);
    if (both.empty() || slot - first >= longest) {
      close(slot);
      first = slot;
      both = std::move(homes);
    }
    common = std::move(both);
  }
  close(core::slot_count);
  return result;
}

/// One run for each partition, with its leader or the replica most likely to
/// be.
std::vector<slot_run> partition_runs(const redis_host& host,
                                     const core::placed_keyspace& ks) {
  std::vector<slot_run> result;
  core::partition_placement placement{host.view()};
  auto leaders = host.leaders(ks.id);
  for (uint32_t i = 0; i < ks.partitions; ++i) {
    auto candidates = placement.members(ks, i).voters;
    if (auto known = leaders.find(i); known != leaders.end())
      candidates.insert(candidates.begin(), known->second);
    auto chosen
      = std::find_if(candidates.begin(), candidates.end(), [&](auto m) {
          return m < host.view().members() && host.redis_port(m) != 0;
        });
    result.push_back({core::first_slot_of_partition(ks, i),
                      core::first_slot_of_partition(ks, i + 1) - 1,
                      chosen != candidates.end() ? *chosen : host.self()});
  }
  return result;
}

std::vector<slot_run> runs_of(const redis_call& call) {
  const auto& name = call.host.databases()[call.client.database];
  const auto* ks = call.host.view().find_keyspace(name);
  if (ks == nullptr)
    return {};
  return ks->is_linearizable()
           ? partition_runs(call.host, *ks)
           : runs_of(
             call.host, *ks,
             uses_local_level(call.host, scope_of(call.host, call.client)));
}

void append(std::string& out, std::initializer_list<std::string_view> parts) {
  for (auto x : parts)
    out += x;
}

/// Forty digits, as clients expect.
std::string id_of(const core::member& m) {
  std::string result;
  for (auto c : core::to_string(m.id))
    if (c != '-')
      result += c;
  result.resize(40, '0');
  return result;
}

reply node_of(const redis_host& host, member_index m) {
  const auto& member = host.view().at(m);
  return reply::array({reply::bulk(host.redis_address(m)),
                       reply::integer(host.redis_port(m)),
                       reply::bulk(id_of(member)), reply::array()});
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
    const auto& member = call.host.view().at(m);
    auto address = call.host.redis_address(m);
    auto node = reply::map(
      {reply::bulk("id"), reply::bulk(id_of(member)), reply::bulk("port"),
       reply::integer(call.host.redis_port(m)), reply::bulk("ip"),
       reply::bulk(address), reply::bulk("endpoint"), reply::bulk(address),
       reply::bulk("role"), reply::bulk("master"),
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
  for (const auto& run : runs_of(call)) {
    append(ranges[run.home], {" ", std::to_string(run.first)});
    if (run.first != run.last)
      append(ranges[run.home], {"-", std::to_string(run.last)});
  }
  std::string result;
  for (const auto& [m, slots] : ranges) {
    const auto& member = call.host.view().at(m);
    auto port = std::to_string(call.host.redis_port(m));
    append(result,
           {id_of(member), " ", call.host.redis_address(m), ":", port, "@",
            port, m == call.host.self() ? " myself,master" : " master",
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
  auto failed = failed_slots(call.host, scope_of(call.host, call.client));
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

void cluster(redis_call& call) {
  auto part = core::lower(call.arguments[1]);
  if (!call.host.is_cluster())
    call.done(reply::error("ERR This instance has cluster support disabled"));
  else if (part == "slots")
    slots(call);
  else if (part == "shards")
    shards(call);
  else if (part == "nodes")
    nodes(call);
  else if (part == "info")
    cluster_info(call);
  else if (part == "myid")
    call.done(reply::bulk(id_of(call.host.view().at(call.host.self()))));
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
