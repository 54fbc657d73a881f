// INFO, CONFIG, SLOWLOG, LATENCY and MONITOR.

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/commands/key_counts.hpp"
#include "covey/actors/redis/services/blocking_commands.hpp"
#include "covey/actors/redis/services/failover_watch.hpp"
#include "covey/actors/redis/services/key_notifications.hpp"
#include "covey/actors/redis/services/port_monitor.hpp"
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
constexpr const char* notification_option = "notify-keyspace-events";
constexpr const char* slowlog_length = "slowlog-max-len";

std::string keyspace_lines(redis_host& host, const key_counts& counts,
                           const core::client_rights& rights) {
  std::string result;
  // Parsers require the field `expires`, which is not measured.
  for (size_t i = 0; i < host.databases().size(); ++i)
    if (auto keys = counts.of(i).value_or(0);
        keys > 0
        && (rights.has(core::keyspace_right::read, i)
            || rights.may().has(core::cluster_role::monitor)))
      result += info_line("db" + std::to_string(i),
                          "keys=" + std::to_string(keys) + ",expires=-1");
  return result;
}

/// The figures of INFO that each worker has for itself.
struct worker_figures {
  core::port_statistics statistics;
  uint64_t client_bytes = 0;
  uint64_t message_bytes = 0;
};

/// Passes the sum over all workers to `done`.
void gather_figures(redis_host& host, result_to<const worker_figures&> done) {
  host.workers().gather<worker_figures>(
    [](const redis_host& worker, const port_monitor& monitor,
       const client_directory& clients) {
      return worker_figures{monitor.statistics, worker.memory().held(),
                            clients.backlog.own()};
    },
    [done = std::move(done)](const std::vector<worker_figures>& parts) {
      worker_figures total;
      for (const auto& x : parts) {
        total.statistics.add(x.statistics);
        total.client_bytes += x.client_bytes;
        total.message_bytes += x.message_bytes;
      }
      done(total);
    });
}

/// A keyspace in the terms of Redis's `maxmemory`.
struct memory_limit {
  uint64_t bytes = 0;
  const char* policy = "noeviction";
};

memory_limit memory_limit_of(redis_host& host, size_t database) {
  const auto* ks = keyspace_of(host, database).keyspace();
  if (ks != nullptr && ks->is_cache())
    return {uint64_t{ks->cache_mb} << 20, "allkeys-lru"};
  if (ks == nullptr || ks->eviction == core::eviction_policy::noeviction)
    return {};
  return {uint64_t{ks->quota.max_mb} << 20,
          core::eviction_policy_names.at(static_cast<size_t>(ks->eviction))};
}

/// A command on its way to the first worker.
struct node_command {
  std::vector<std::string> line;
  rights_ptr rights;
  bool is_in_transaction = false;
  size_t database = 0;
  bool is_on_sentinel_port = false;
  bool is_on_cluster_port = false;
};

/// The lines of each section.
std::map<std::string, std::string>
info_sections(redis_host& host, const worker_figures& total,
              const node_command& command, const key_counts& counts,
              const blocking_commands& waiters,
              const failover_watch& failover) {
  auto result = host.figures(command.database);
  auto limit = memory_limit_of(host, command.database);
  const auto& statistics = total.statistics;
  auto channels = [&](core::channel_kind kind) {
    return host.shared().subscriptions.lock()->names(kind);
  };
  result["Server"].insert(
    0, info_line("redis_version", core::redis_version)
         + info_line("redis_mode", mode_of(command.is_on_sentinel_port,
                                           command.is_on_cluster_port))
         + info_line("covey_version", core::build_version)
         + info_line("availability_zone",
                     host.view().at(host.self()).data_centre));
  result["Clients"]
    += info_line("blocked_clients", waiters.size())
       + info_line("tracking_clients", host.shared().tracking_clients.load());
  result["Memory"] += core::info_bytes("maxmemory", limit.bytes)
                      + info_line("maxmemory_policy", limit.policy)
                      + info_line("mem_clients_normal", total.client_bytes)
                      + info_line("mem_clients_pubsub", total.message_bytes);
  result["Persistence"] = "loading:0\r\nrdb_bgsave_in_progress:0\r\n"
                          "aof_enabled:1\r\naof_rewrite_in_progress:0\r\n";
  result["Stats"].insert(
    0,
    statistics.totals()
      + info_line("pubsub_channels", channels(core::channel_kind::plain))
      + info_line("pubsub_patterns", channels(core::channel_kind::pattern))
      + info_line("pubsubshard_channels", channels(core::channel_kind::shard)));
  result["Replication"]
    = failover.is_cut_off(0)
        ? "role:slave\r\nmaster_link_status:down\r\nconnected_slaves:0\r\n"
      : failover.is_replica()
        ? "role:slave\r\nmaster_link_status:up\r\nslave_read_only:"
          "0\r\nconnected_slaves:0\r\n"
        : "role:master\r\nconnected_slaves:0\r\n";
  result["Commandstats"] = statistics.by_command();
  result["Errorstats"] = statistics.by_error();
  result["Cluster"]
    = info_line("cluster_enabled",
                host.is_cluster() || command.is_on_cluster_port ? "1" : "0");
  result["Keyspace"] = keyspace_lines(host, counts, *command.rights);
  if (command.is_on_sentinel_port)
    for (const auto* section : {"Replication", "Cluster"})
      result.erase(section);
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

/// One worker runs these commands, so that all clients see one state. `Run`
/// takes that worker's host, the command, a function for the reply, and then
/// its services.
template <auto Run>
void on_first_worker(redis_call& call) {
  call.host.workers().call<reply>(
    port_workers::first,
    [x = node_command{std::move(call.arguments), call.client.rights,
                      call.connection == nullptr, call.client.database,
                      call.client.is_on_sentinel_port,
                      call.client.is_on_cluster_port}](redis_host& first,
                                                       const reply_to& done) {
      run_with_services(Run, first, x, done);
    },
    std::move(call.done));
}

void info(redis_host& host, const node_command& command, const reply_to& done,
          port_key_counts& all_counts, const blocking_commands& waiters,
          const failover_watch& failover) {
  auto& counts = command.is_on_cluster_port ? all_counts.own : all_counts.all;
  auto wanted = wanted_sections(command.line);
  auto format = [&host, &counts, &waiters, &failover, command, wanted,
                 done](const worker_figures& total) {
    auto sections
      = info_sections(host, total, command, counts, waiters, failover);
    std::string text = "txt:";
    for (const auto& name : wanted)
      text.append(name == wanted.front() ? "# " : "\r\n# ")
        .append(name + "\r\n")
        .append(sections[name]);
    done({reply::kind::verbatim, 0, std::move(text), {}});
  };
  auto respond = [&host, format] {
    gather_figures(host, format);
  };
  // A transaction does not wait for the counts.
  if (!wanted.empty() && wanted.back() == "Keyspace"
      && !command.is_in_transaction)
    counts.refresh(respond);
  else
    respond();
}

reply config_get(redis_host& host, const node_command& command,
                 const port_monitor& monitor,
                 const key_notifications& changes) {
  const auto& line = command.line;
  auto limit = memory_limit_of(host, command.database);
  const auto& slow = monitor.slow_commands;
  auto all = host.settings();
  all.insert({{"appendonly", "yes"},
              {"databases", std::to_string(host.databases().size())},
              {"latency-monitor-threshold", "0"},
              {"maxmemory", std::to_string(limit.bytes)},
              {"maxmemory-policy", limit.policy},
              {notification_option, changes.exchange.flags().text()},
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

void set_slowlog_option(port_monitor& monitor, const std::string& name,
                        const std::string& text, const reply_to& done) {
  auto is_length = name == slowlog_length;
  auto least = is_length ? 0 : -1;
  auto most = is_length ? core::slow_log::length_limit : INT64_MAX;
  auto value = core::to_integer(text);
  if (!value || *value < least || *value > most)
    return done(reply::error("ERR " + name + " must be an integer from "
                             + std::to_string(least) + " to "
                             + std::to_string(most)));
  auto change = [is_length, number = *value](core::slow_log& log) {
    (is_length ? log.max_length : log.threshold_us) = number;
    return reply::ok();
  };
  monitor.collect_slow_commands(change, [change, done](core::slow_log& log) {
    done(change(log));
  });
}

void set_notifications(redis_host& host, key_notifications& changes,
                       const std::string& text, const reply_to& done) {
  auto flags = core::notification_flags::parse(text);
  if (!flags)
    return done(reply::error(
      "ERR CONFIG SET failed (possibly related to argument "
      "'notify-keyspace-events') - Invalid event class character. Use "
      "'Ag$lshzxeKEtmdn'."));
  const auto& names = host.databases();
  if (flags->is_active()
      && std::none_of(names.begin(), names.end(), [&](const auto& name) {
           return has_leaders(host, core::keyspace_id(name));
         }))
    return done(
      reply::error("ERR keyspace notifications need a keyspace with the policy "
                   "'linearizable': create one with 'covey keyspace add NAME "
                   "--serves redis:N'"));
  changes.set_flags(*flags, [done] {
    done(reply::ok());
  });
}

void reset_statistics(redis_host& host, const reply_to& done) {
  host.workers().sum(
    [](port_monitor& monitor) {
      monitor.reset_statistics();
      return 0;
    },
    [done](int64_t) {
      done(reply::ok());
    });
}

void config(redis_host& host, const node_command& command, const reply_to& done,
            port_monitor& monitor, key_notifications& changes) {
  const auto& xs = command.line;
  auto part = lower(xs[1]);
  auto name = xs.size() == 4 ? lower(xs[2]) : "";
  if (part == "get" && xs.size() > 2)
    done(config_get(host, command, monitor, changes));
  else if (part == "resetstat" && xs.size() == 2)
    reset_statistics(host, done);
  else if (part == "set"
           && (name == slowlog_threshold || name == slowlog_length))
    set_slowlog_option(monitor, name, xs[3], done);
  else if (part == "set" && (name == "maxmemory" || name == "maxmemory-policy"))
    done(reply::error("ERR this is an option of the keyspace: run 'covey "
                      "keyspace alter NAME --max-mb N --eviction POLICY'"));
  else if (part == "set" && name == notification_option)
    set_notifications(host, changes, xs[3], done);
  else
    done(reply::error(
      "ERR only CONFIG GET <pattern>, RESETSTAT and SET of one slowlog option "
      "or notify-keyspace-events are supported: change other settings with "
      "'covey settings set', or in the node's "
      "configuration file"));
}

reply slowlog_subcommand(core::slow_log& log, const node_command& command) {
  const auto& xs = command.line;
  auto part = lower(xs[1]);
  if (part == "get" && xs.size() > 3)
    return core::misused_subcommand(xs);
  if (part == "get") {
    auto count = xs.size() == 3 ? core::to_integer(xs[2]).value_or(-2) : 10;
    return count < -1
             ? reply::error("ERR count should be greater than or equal to -1")
             : log.newest(static_cast<size_t>(count), command.rights->may());
  }
  if (part != "len" && part != "reset" && part != "help")
    return core::unknown_subcommand(xs);
  if (xs.size() != 2)
    return core::wrong_arity("slowlog|" + part);
  if (part == "len")
    return reply::integer(static_cast<int64_t>(log.size()));
  if (part == "help")
    return core::list_subcommands({"GET [count]", "LEN", "RESET"});
  log.clear();
  return reply::ok();
}

void slowlog(redis_host& /*host*/, const node_command& command,
             const reply_to& done, port_monitor& monitor) {
  monitor.collect_slow_commands(nullptr, [command, done](core::slow_log& log) {
    done(slowlog_subcommand(log, command));
  });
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

void start_monitor(redis_call& call, command_feed& feed) {
  if (call.connection == nullptr)
    return call.done(
      reply::error("ERR MONITOR isn't allowed for DENY BLOCKING client"));
  if (!call.client.rights->may().has(core::keyspace_right::read,
                                     core::all_keyspaces))
    return call.done(reply::error(
      "NOPERM MONITOR also needs the right read on all keyspaces"));
  feed.add(call.client.id);
  call.done(reply::ok());
}

} // namespace

void add_monitoring_commands(command_rows& out) {
  out.insert(out.end(),
             {{"info", -1, flag::spans_workers, on_first_worker<info>},
              {"config", -2, flag::spans_workers, on_first_worker<config>},
              {"slowlog", -2, flag::spans_workers, on_first_worker<slowlog>},
              {"monitor", 1, flag::exclusive | flag::not_monitored,
               handle<start_monitor>},
              {"latency", -2, flag::read, latency}});
}

} // namespace covey::redis
