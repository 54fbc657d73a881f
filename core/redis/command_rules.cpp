#include "covey/core/redis/command_rules.hpp"

#include "covey/core/redis/arguments.hpp"

#include <initializer_list>

namespace covey::core {

namespace {

std::vector<command_rule> listed_rules() {
  using need = command_need;
  using names = std::initializer_list<std::string_view>;
  std::vector<command_rule> result;
  auto commands = [&result](need x, names all) {
    for (auto name : all)
      result.push_back({name, x});
  };
  auto subcommands = [&result](need x, std::string_view command, names all) {
    for (auto name : all)
      result.push_back({command, x, name});
  };
  commands(need::nothing, {"auth", "hello", "quit", "reset"});
  commands(need::login, {"asking",   "command",     "covey.consistency",
                         "discard",  "echo",        "exec",
                         "host:",    "info",        "multi",
                         "ping",     "post",        "punsubscribe",
                         "readonly", "readwrite",   "role",
                         "select",   "sentinel",    "sunsubscribe",
                         "time",     "unsubscribe", "unwatch",
                         "wait",     "waitaof"});
  subcommands(need::login, "acl", {"help", "whoami"});
  subcommands(need::login, "client",
              {"caching", "getname", "getredir", "help", "id", "info",
               "no-evict", "no-touch", "reply", "setinfo", "setname",
               "tracking", "trackinginfo"});
  subcommands(need::login, "cluster",
              {"help", "info", "keyslot", "myid", "myshardid", "nodes",
               "replicas", "shards", "slaves", "slots"});
  subcommands(need::read, "cluster", {"countkeysinslot", "getkeysinslot"});
  subcommands(need::login, "command",
              {"count", "docs", "getkeys", "help", "info", "list"});
  subcommands(need::login, "config", {"get"});
  commands(need::read, {"dbsize", "keys", "psubscribe", "randomkey", "scan",
                        "ssubscribe", "subscribe"});
  subcommands(
    need::read, "pubsub",
    {"channels", "help", "numpat", "numsub", "shardchannels", "shardnumsub"});
  subcommands(need::read, "script", {"exists", "help", "load"});
  subcommands(need::read, "function", {"dump", "help", "list", "stats"});
  subcommands(need::write, "function", {"delete", "load", "restore"});
  subcommands(need::keyspace_admin, "function", {"flush"});
  subcommands(need::cluster_admin, "function", {"kill"});
  commands(need::write, {"publish", "spublish"});
  commands(need::copy, {"copy"});
  commands(need::move, {"move"});
  commands(need::keyspace_admin, {"flushdb"});
  commands(need::admin_of_all, {"flushall"});
  subcommands(need::monitor, "client", {"list"});
  subcommands(need::monitor, "latency", {"help", "history", "latest"});
  subcommands(need::monitor, "slowlog", {"get", "help", "len"});
  commands(need::cluster_admin, {"monitor"});
  subcommands(need::cluster_admin, "client", {"kill", "unblock"});
  subcommands(need::cluster_admin, "config", {"resetstat", "set"});
  subcommands(need::cluster_admin, "latency", {"reset"});
  subcommands(need::cluster_admin, "script", {"flush", "kill"});
  subcommands(need::cluster_admin, "slowlog", {"reset"});
  return result;
}

} // namespace

const char* to_string(command_need x) {
  switch (x) {
    case command_need::nothing:
      return "none";
    case command_need::login:
      return "any user";
    case command_need::read:
      return "`read`";
    case command_need::write:
      return "`write`";
    case command_need::keyspace_admin:
      return "`admin`";
    case command_need::copy:
      return "`read`, and `write` on the destination";
    case command_need::move:
      return "`write` on both databases";
    case command_need::admin_of_all:
      return "`admin` on all databases";
    case command_need::monitor:
      return "role `monitor`";
    default:
      return "role `admin`";
  }
}

std::string command_rule::name() const {
  std::string result{command};
  return subcommand.empty() ? result : result.append("|").append(subcommand);
}

command_rules::command_rules(const command_table& table)
  : first_row_(table.rows().data()) {
  auto listed = listed_rules();
  for (const auto& spec : table.rows()) {
    auto& own = by_row_.emplace_back();
    for (const auto& rule : listed)
      if (rule.command == spec.name)
        own.push_back(rule);
    if (own.empty() && spec.keys.first != 0)
      own.push_back(
        {spec.name, spec.writes ? command_need::write : command_need::read});
  }
}

const command_rule* command_rules::find(const command_spec& spec,
                                        const command_line& line) const {
  const auto& rules = of(spec);
  if (rules.size() == 1 && rules.front().subcommand.empty())
    return &rules.front();
  auto subcommand = line.size() > 1 ? lower(line[1]) : std::string{};
  for (const auto& rule : rules)
    if (rule.subcommand == subcommand)
      return &rule;
  return nullptr;
}

} // namespace covey::core
