// INFO, CONFIG, SLOWLOG and LATENCY.

#include "covey/actors/redis/blocked_clients.hpp"
#include "covey/actors/redis/port_monitor.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/core/base/build.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/subcommands.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::info_line;
using core::lower;
using core::reply;

constexpr const char* slowlog_threshold = "slowlog-log-slower-than";
constexpr const char* slowlog_length = "slowlog-max-len";

std::string keyspace_lines(redis_host& host,
                           const core::client_rights& rights) {
  std::string result;
  // Parsers require the field `expires`, which is not measured.
  for (size_t i = 0; i < host.databases().size(); ++i)
    if (auto keys = host.monitor().keys.of(i).value_or(0);
        keys > 0
        && (rights.has(core::keyspace_right::read, i)
            || rights.may().has(core::cluster_role::monitor)))
      result += info_line("db" + std::to_string(i),
                          "keys=" + std::to_string(keys) + ",expires=-1");
  return result;
}

/// The lines of each section.
std::map<std::string, std::string>
info_sections(redis_host& host, const core::client_rights& rights) {
  auto result = host.figures();
  const auto& statistics = host.monitor().statistics;
  auto channels = [&](core::channel_kind kind) {
    return host.pubsub().subscriptions().all(kind).size();
  };
  result["Server"].insert(0,
                          info_line("redis_version", redis_version)
                            + info_line("redis_mode", "standalone")
                            + info_line("covey_version", core::build_version));
  result["Clients"] += info_line("blocked_clients", host.blocked().size());
  result["Memory"]
    += core::info_bytes("maxmemory", 0)
       + info_line("maxmemory_policy", "noeviction")
       + info_line("mem_clients_normal", host.memory().held())
       + info_line("mem_clients_pubsub", host.pubsub().backlog_bytes());
  result["Persistence"] = "loading:0\r\nrdb_bgsave_in_progress:0\r\n"
                          "aof_enabled:1\r\naof_rewrite_in_progress:0\r\n";
  result["Stats"].insert(
    0,
    statistics.totals() + info_line("evicted_keys", "0")
      + info_line("pubsub_channels", channels(core::channel_kind::plain))
      + info_line("pubsub_patterns", channels(core::channel_kind::pattern))
      + info_line("pubsubshard_channels", channels(core::channel_kind::shard)));
  result["Replication"] = "role:master\r\nconnected_slaves:0\r\n";
  result["Commandstats"] = statistics.by_command();
  result["Errorstats"] = statistics.by_error();
  result["Cluster"]
    = info_line("cluster_enabled", host.is_cluster() ? "1" : "0");
  result["Keyspace"] = keyspace_lines(host, rights);
  return result;
}

std::vector<std::string> wanted_sections(const std::vector<std::string>& line) {
  std::set<std::string> names;
  for (size_t i = 1; i < line.size(); ++i)
    names.insert(lower(line[i]));
  auto wants_all = names.count("all") + names.count("everything") > 0;
  auto wants_default = names.empty() || names.count("default") > 0;
  std::vector<std::string> result;
  for (std::string section :
       {"Server", "Clients", "Memory", "Persistence", "Stats", "Replication",
        "CPU", "Modules", "Commandstats", "Errorstats", "Cluster", "Keyspace"})
    if (wants_all || names.count(lower(section)) > 0
        || (wants_default && section != "Commandstats"))
      result.push_back(std::move(section));
  return result;
}

void info(redis_call& call) {
  auto wanted = wanted_sections(call.arguments);
  auto counts_keys = !wanted.empty() && wanted.back() == "Keyspace";
  auto respond = [&host = call.host, rights = call.client.rights,
                  wanted = std::move(wanted), done = std::move(call.done)] {
    auto sections = info_sections(host, *rights);
    std::string text = "txt:";
    for (const auto& name : wanted)
      text.append(name == wanted.front() ? "# " : "\r\n# ")
        .append(name + "\r\n")
        .append(sections[name]);
    done({reply::kind::verbatim, 0, std::move(text), {}});
  };
  // A transaction cannot wait.
  if (counts_keys && call.connection != nullptr)
    call.host.monitor().keys.refresh(std::move(respond));
  else
    respond();
}

reply config_get(redis_host& host, const std::vector<std::string>& line) {
  const auto& slow = host.monitor().slow_commands;
  auto all = host.settings();
  all.insert({{"appendonly", "yes"},
              {"databases", std::to_string(host.databases().size())},
              {"latency-monitor-threshold", "0"},
              {"maxmemory", "0"},
              {"maxmemory-policy", "noeviction"},
              {"notify-keyspace-events", ""},
              {"save", ""},
              {slowlog_threshold, std::to_string(slow.threshold_us)},
              {slowlog_length, std::to_string(slow.max_length)}});
  std::vector<reply> found;
  core::bounded_glob glob;
  for (size_t i = 2; i < line.size() && !glob.exhausted(); ++i) {
    auto pattern = lower(line[i]);
    for (auto x = all.begin(); x != all.end();)
      if (glob.matches(pattern, x->first)) {
        found.push_back(reply::bulk(x->first));
        found.push_back(reply::bulk(x->second));
        x = all.erase(x);
      } else {
        ++x;
      }
  }
  return glob.exhausted() ? reply::error(core::bounded_glob::too_complex)
                          : reply::map(std::move(found));
}

reply set_slowlog_option(core::slow_log& log, const std::string& name,
                         const std::string& text) {
  auto is_length = name == slowlog_length;
  auto least = is_length ? 0 : -1;
  auto most = is_length ? core::slow_log::length_limit : INT64_MAX;
  auto value = core::to_integer(text);
  if (!value || *value < least || *value > most)
    return reply::error("ERR " + name + " must be an integer from "
                        + std::to_string(least) + " to "
                        + std::to_string(most));
  (is_length ? log.max_length : log.threshold_us) = *value;
  return reply::ok();
}

void config(redis_call& call) {
  const auto& xs = call.arguments;
  auto& monitor = call.host.monitor();
  auto part = lower(xs[1]);
  auto name = xs.size() == 4 ? lower(xs[2]) : "";
  if (part == "get" && xs.size() > 2) {
    call.done(config_get(call.host, xs));
  } else if (part == "resetstat" && xs.size() == 2) {
    monitor.statistics = {};
    call.done(reply::ok());
  } else if (part == "set"
             && (name == slowlog_threshold || name == slowlog_length)) {
    call.done(set_slowlog_option(monitor.slow_commands, name, xs[3]));
  } else {
    call.done(reply::error(
      "ERR only CONFIG GET <pattern>, RESETSTAT and SET of one slowlog option "
      "are supported: change settings in the node's configuration file"));
  }
}

void slowlog(redis_call& call) {
  const auto& xs = call.arguments;
  auto& log = call.host.monitor().slow_commands;
  auto part = lower(xs[1]);
  if (part == "get" && xs.size() > 3) {
    call.done(core::misused_subcommand(xs));
  } else if (part == "get") {
    auto count = xs.size() == 3 ? core::to_integer(xs[2]).value_or(-2) : 10;
    call.done(
      count < -1
        ? reply::error("ERR count should be greater than or equal to -1")
        : log.newest(static_cast<size_t>(count), call.client.rights->may()));
  } else if (part != "len" && part != "reset" && part != "help") {
    call.done(core::unknown_subcommand(xs));
  } else if (xs.size() != 2) {
    call.done(core::wrong_arity("slowlog|" + part));
  } else if (part == "len") {
    call.done(reply::integer(static_cast<int64_t>(log.size())));
  } else if (part == "reset") {
    log.clear();
    call.done(reply::ok());
  } else {
    call.done(core::list_subcommands({"GET [count]", "LEN", "RESET"}));
  }
}

/// Replies as Redis does while its latency monitor is off.
void latency(redis_call& call) {
  const auto& xs = call.arguments;
  auto part = lower(xs[1]);
  if (part == "latest" || part == "history")
    call.done(xs.size() == (part == "latest" ? 2U : 3U)
                ? reply::array()
                : core::wrong_arity("latency|" + part));
  else if (part == "reset")
    call.done(reply::integer(0));
  else if (part == "help")
    call.done(
      core::list_subcommands({"HISTORY event", "LATEST", "RESET [event ...]"}));
  else
    call.done(core::unknown_subcommand(xs));
}

} // namespace

void add_monitoring_commands(command_rows& out) {
  out.insert(out.end(), {{"info", -1, flag::read, info},
                         {"config", -2, flag::read, config},
                         {"slowlog", -2, flag::read, slowlog},
                         {"latency", -2, flag::read, latency}});
}

} // namespace covey::redis
