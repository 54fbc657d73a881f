#include "covey/runtime/http/status_json.hpp"

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/messages/keyspace_fields.hpp"
#include "covey/messages/status/member_words.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace covey::runtime {

namespace {

using nlohmann::json;

const char* name_of(core::change_kind x) {
  switch (x) {
    case core::change_kind::join:
      return "joins";
    case core::change_kind::leave:
      return "leaves";
    case core::change_kind::remove:
      return "is removed";
    case core::change_kind::replace:
      return "takes the place of";
    case core::change_kind::weight:
      return "gets the weight";
    case core::change_kind::recover:
      return "was given up by force";
    case core::change_kind::replication:
      return "gets replication";
  }
  return "is changed";
}

/// Sums up this node's replicas of a linearizable keyspace.
json replicas_json(const wire::StatusReply& status,
                   const wire::KeyspaceStatus& keyspace) {
  uint64_t replicas = 0;
  uint64_t leaderless = 0;
  uint64_t max_lag = 0;
  auto leaders = json::object();
  for (const auto& x : status.partitions()) {
    if (x.keyspace() != keyspace.name())
      continue;
    ++replicas;
    if (x.leader().empty())
      ++leaderless;
    else
      leaders[x.leader()] = leaders.value(x.leader(), 0) + 1;
    for (const auto& follower : x.followers())
      max_lag = std::max(max_lag, follower.lag());
  }
  auto partitions = std::max(keyspace.partitions(),
                             static_cast<uint32_t>(keyspace.ranges_size()));
  return {
    {"keyspace", keyspace.name()},    {"partitions", partitions},
    {"replicas", replicas},           {"leaders", leaders},
    {"leaderless", leaderless},       {"max_lag", max_lag},
    {"ordered", keyspace.ordered()},  {"transactions", keyspace.transactions()},
    {"merging", keyspace.has_merge()}};
}

json histogram_json(const latency_histogram& x) {
  auto result = json::array();
  for (size_t i = 0; i < latency_histogram::buckets; ++i)
    result.push_back(x.count(i));
  return result;
}

/// By keyspace, in the order of the enumerations.
json latencies_json(const worker_latencies& latencies) {
  auto result = json::array();
  for (const auto& keyspace : merge_latencies(latencies)) {
    auto verbs = json::array();
    for (auto verb : {client_verb::put, client_verb::get, client_verb::scan}) {
      auto outcomes = json::array();
      for (size_t o = 0; o < request_outcomes; ++o)
        outcomes.push_back(
          histogram_json(keyspace.at(verb, static_cast<request_outcome>(o))));
      verbs.push_back(std::move(outcomes));
    }
    result.push_back({{"keyspace", keyspace.name()}, {"verbs", verbs}});
  }
  return result;
}

json history_json(const history& minutes) {
  auto result = json::array();
  for (const auto& x : minutes.samples())
    result.push_back({{"at_ms", x.at_ms},
                      {"puts", x.puts},
                      {"gets", x.gets},
                      {"failed", x.failed},
                      {"refused", x.refused},
                      {"in_flight", x.in_flight},
                      {"p99_us", x.p99_us}});
  return result;
}

json usage_json(const wire::KeyspaceStatus::Usage& x) {
  return {{"keys", x.keys()},
          {"bytes", x.bytes()},
          {"requests_per_second", x.requests_per_second()},
          {"complete", x.complete()},
          {"over_quota", x.over_quota()},
          {"throttled", x.throttled()},
          {"stream_bytes", x.stream_bytes()},
          {"stream_trimmed", x.stream_trimmed()}};
}

json tables_json(const wire::StatusReply& status, const std::string& keyspace) {
  auto result = json::array();
  for (const auto& x : status.tables())
    if (x.keyspace() == keyspace)
      result.push_back({{"name", x.name()},
                        {"usage", usage_json(x.usage())},
                        {"quota",
                         {{"max_mb", x.quota().max_mb()},
                          {"max_rate", x.quota().max_rate()}}}});
  return result;
}

} // namespace

json member_json(const wire::MemberStatus& m) {
  return {{"name", m.name()},
          {"address", m.address()},
          {"data_centre", m.data_centre()},
          {"rack", m.rack()},
          {"slots", m.slots()},
          {"connected", m.up()},
          {"health", health_of(m)},
          {"membership", membership_of(m)},
          {"since_us", m.since_us()},
          {"stalled", m.stalled()},
          {"sickness", sickness_of(m)},
          {"on_probation", m.on_probation()},
          {"disk_full", m.disk_full()},
          {"catching_up", m.catching_up()},
          {"clock_ahead_us", m.clock_ahead_us()},
          {"clock_off", m.clock_off()},
          {"round_trip_us", m.round_trip_us()},
          {"slots_to_copy", m.slots_to_copy()},
          {"slots_copied", m.slots_copied()},
          {"bytes_copied", m.bytes_copied()}};
}

json change_json(const wire::MemberChange& x) {
  return {{"member", x.member()},
          {"kind", x.for_room()
                     ? "makes room"
                     : name_of(static_cast<core::change_kind>(x.kind()))},
          {"other", x.other()},
          {"weight", x.weight()},
          {"replication", x.replication()}};
}

json keyspaces_json(const wire::StatusReply& status) {
  auto result = json::array();
  for (const auto& x : status.keyspaces()) {
    result.push_back({{"name", x.name()},
                      {"policy", x.policy()},
                      {"replication", x.replication()},
                      {"read_only", x.read_only()},
                      {"usage", usage_json(x.usage())},
                      {"tables", tables_json(status, x.name())},
                      {"quota", options_json<json>(x, true)}});
    result.back().update(options_json<json>(x));
  }
  return result;
}

std::string status_json(const wire::StatusReply& status,
                        const worker_latencies& latencies,
                        const history& minutes) {
  json out{{"cluster", status.cluster()},
           {"node", status.node()},
           {"version", status.version()},
           {"cluster_version", status.upgrade().cluster_version()},
           {"upgrade_unfinished", status.upgrade().unfinished()},
           {"durability", status.durability()},
           {"epoch", std::to_string(status.epoch_generation()) + '.'
                       + std::to_string(status.epoch_number())},
           {"uptime_s", status.uptime_s()},
           {"clock_us", status.clock_us()}};
  out["members"] = json::array();
  for (const auto& m : status.members())
    out["members"].push_back(member_json(m));
  out["changes"] = json::array();
  for (const auto& x : status.changes())
    out["changes"].push_back(change_json(x));
  out["keyspaces"] = keyspaces_json(status);
  out["linearizable"] = json::array();
  for (const auto& x : status.keyspaces())
    if (x.partitions() != 0)
      out["linearizable"].push_back(replicas_json(status, x));
  out["statistics"] = json::object();
  for (const auto& x : status.statistics())
    out["statistics"][x.name()] = x.value();
  out["bounds_us"] = latency_histogram::bounds_us;
  out["latencies"] = latencies_json(latencies);
  out["history"] = history_json(minutes);
  return out.dump(-1, ' ', false, json::error_handler_t::replace);
}

} // namespace covey::runtime
