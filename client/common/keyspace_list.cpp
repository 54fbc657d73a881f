#include "covey/client/common/keyspace_list.hpp"

#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/common/table.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/cluster/ring/port_keyspaces.hpp"
#include "covey/messages/keyspace_fields.hpp"
#include "covey/messages/status/partition_health.hpp"

#include <absl/strings/escaping.h>
#include <algorithm>
#include <cstdio>
#include <map>
#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

/// A quota's MB is 2^20 bytes.
constexpr uint32_t quota_unit_step = 1024;

nlohmann::ordered_json ranges_json(const wire::KeyspaceStatus& k) {
  auto result = nlohmann::ordered_json::array();
  for (int i = 0; i < k.ranges_size(); ++i) {
    const auto& x = k.ranges(i);
    nlohmann::ordered_json range{{"partition", x.partition()}};
    if (k.ordered()) {
      set_bytes(range, "after_key", x.after_key());
      if (i + 1 < k.ranges_size())
        set_bytes(range, "last_key", k.ranges(i + 1).after_key());
    } else {
      range["first_slot"] = x.first_slot();
      range["last_slot"] = x.end_slot() - 1;
    }
    result.push_back(std::move(range));
  }
  return result;
}

nlohmann::ordered_json split_json(const wire::KeyspaceStatus& k) {
  if (!k.has_split())
    return nullptr;
  nlohmann::ordered_json result{{"partition", k.split().source()},
                                {"new_partition", k.split().target()}};
  if (k.ordered())
    set_bytes(result, "after_key", k.split().after_key());
  else
    result["slot"] = k.split().slot();
  result["restarts"] = k.split().restarts();
  return result;
}

nlohmann::ordered_json merge_json(const wire::KeyspaceStatus& k) {
  if (!k.has_merge())
    return nullptr;
  return {{"partition", k.merge().source()},
          {"into_partition", k.merge().target()},
          {"published", k.merge().published()}};
}

/// Null if the status has no usage.
template <class Status>
nlohmann::ordered_json usage_json(const Status& k) {
  if (!k.has_usage())
    return nullptr;
  const auto& x = k.usage();
  return {{"keys", x.keys()},
          {"bytes", x.bytes()},
          {"requests_per_second", x.requests_per_second()},
          {"complete", x.complete()},
          {"estimated", x.estimated()},
          {"over_quota", x.over_quota()},
          {"throttled", x.throttled()},
          {"stream_bytes", x.stream_bytes()},
          {"stream_trimmed", x.stream_trimmed()}};
}

nlohmann::ordered_json tables_json(const wire::StatusReply& status,
                                   const std::string& keyspace) {
  auto result = nlohmann::ordered_json::array();
  for (const auto& x : status.tables())
    if (x.keyspace() == keyspace)
      result.push_back({{"name", x.name()},
                        {"usage", usage_json(x)},
                        {"quota",
                         {{"max_mb", x.quota().max_mb()},
                          {"max_rate", x.quota().max_rate()}}}});
  return result;
}

/// `text` is the number of keys, or the size.
std::string counted_cell(const wire::KeyspaceStatus::Usage& x,
                         const std::string& text) {
  if (!x.complete() && x.bytes() == 0)
    return "-";
  return x.estimated() || !x.complete() ? '~' + text : text;
}

std::string tables_text(const wire::StatusReply& s) {
  if (s.tables().empty())
    return {};
  table result{
    {"TABLE", "ITEMS", "SIZE", "REQUESTS/S", "MAX MB", "MAX RATE", "STATE"},
    {1, 2, 3, 4, 5}};
  auto limit = [](uint32_t x) {
    return x == 0 ? "-" : std::to_string(x);
  };
  for (const auto& x : s.tables()) {
    const auto& usage = x.usage();
    std::string state = usage.over_quota() ? "full" : "ok";
    if (usage.throttled())
      state = usage.over_quota() ? "full,throttled" : "throttled";
    result.add({x.keyspace() + '/' + x.name(),
                counted_cell(usage, std::to_string(usage.keys())),
                counted_cell(usage, show_bytes(usage.bytes(), quota_unit_step)),
                std::to_string(usage.requests_per_second()),
                limit(x.quota().max_mb()), limit(x.quota().max_rate()), state});
  }
  return '\n' + result.str();
}

std::string quota_line(const wire::KeyspaceStatus& k) {
  std::string limits;
  if (k.quota().max_mb() != 0)
    limits = std::to_string(k.quota().max_mb()) + " MB";
  if (k.quota().max_rate() != 0)
    limits += (limits.empty() ? "" : " and ")
              + std::to_string(k.quota().max_rate()) + " requests per second";
  if (limits.empty())
    return {};
  auto line = "keyspace " + k.name() + " has a quota of " + limits;
  auto alter = "run 'covey keyspace alter " + k.name();
  if (k.usage().over_quota())
    line += "; it is full and refuses new data: delete some, or " + alter
            + " --max-mb MB'";
  if (k.usage().throttled())
    line += "; it is throttled: slow its clients down, or " + alter
            + " --max-rate N'";
  return line + '\n';
}

/// Empty unless the option is tagged, and makes a difference in `x`.
std::string value_in_use(const google::protobuf::Message& x,
                         const core::keyspace_option& option) {
  auto value = find_option(x, option).value_or(option.initial);
  return option.tag == 0 || value == option.initial || value == "off" ? ""
                                                                      : value;
}

/// Keyspaces with the same value share a line.
std::string option_lines(const wire::StatusReply& s,
                         const core::keyspace_option& option) {
  std::map<std::string, std::string> names;
  for (const auto& k : s.keyspaces())
    if (auto value = value_in_use(k, option); !value.empty())
      names[value] += (names[value].empty() ? "" : ", ") + k.name();
  std::string result;
  for (const auto& [value, list] : names) {
    auto is_one = list.find(',') == std::string::npos;
    result.append(is_one ? "keyspace " : "keyspaces ")
      .append(list)
      .append(is_one ? " has " : " have ")
      .append(option.key)
      .append(" ")
      .append(value)
      .append("\n");
  }
  return result;
}

std::string ports_line(const wire::StatusReply& s) {
  std::map<std::pair<std::optional<uint32_t>, std::string>, std::string> ports;
  for (const auto& k : s.keyspaces())
    if (!k.serves().empty())
      ports[{core::database_of_port(k.serves()), k.serves()}] = k.name();
  std::string result;
  for (const auto& [port, name] : ports)
    result += (result.empty() ? "ports: " : ", ") + port.second + '=' + name;
  return result.empty() ? result : result + '\n';
}

/// An operator may not have chosen this: the keyspace may be older than an
/// upgrade, or have been founded before all members had started.
std::string strong_reads_line(const wire::StatusReply& s) {
  const auto& members = s.members();
  auto is_elsewhere = [&members](const auto& m) {
    return m.data_centre() != members.begin()->data_centre();
  };
  std::string names;
  for (const auto& k : s.keyspaces())
    if (k.stale_reads() == "off")
      names += (names.empty() ? "" : ", ") + k.name();
  if (names.empty()
      || std::none_of(members.begin(), members.end(), is_elsewhere))
    return {};
  return "stale-reads is off for " + names
         + ", so eventual reads go to the leader; see 'covey keyspace alter "
           "--help'\n";
}

} // namespace

wire::KeyspaceReply add_keyspace_copy(const char* command,
                                      wire::KeyspaceRequest& request,
                                      const keyspace_sender& send) {
  std::vector<std::string> warnings;
  auto reply = send(request);
  for (const auto& option : core::keyspace_options()) {
    if (static_cast<errc>(reply.code()) != errc::change_refused
        || option.tag == 0
        || find_option(request, option).value_or(option.initial)
             == option.initial)
      continue;
    if (auto value = value_in_use(request, option); !value.empty())
      warnings.push_back("keyspace " + request.name() + " is created without --"
                         + option.key + ' ' + value + " (" + reply.text()
                         + ')');
    set_option(request, option, option.initial);
    reply = send(request);
  }
  if (reply.code() == 0)
    for (const auto& line : warnings)
      print_warning(command, line);
  return reply;
}

void warn_of_lost_quota(const char* command,
                        const wire::KeyspaceStatus& original,
                        const std::string& copy) {
  std::string flags;
  auto has_quota = false;
  for (const auto& option : core::keyspace_options())
    if (option.rules.is_quota) {
      auto text = find_option(original, option).value_or(option.initial);
      has_quota = has_quota || text != option.initial;
      flags += " --" + option.key + ' ' + text;
    }
  if (has_quota)
    std::fprintf(stderr,
                 "covey: %s: keyspace %s is created without quotas. To apply "
                 "the original ones afterwards, run 'covey keyspace alter "
                 "%s%s'.\n",
                 command, copy.c_str(), copy.c_str(), flags.c_str());
}

std::string quoted_key(const std::string& key) {
  auto is_text = is_utf8(key);
  std::string result = "'";
  for (auto c : key) {
    size_t byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte == 0x7f || (byte > 0x7f && !is_text))
      result += "\\x" + absl::BytesToHexString({&c, 1});
    else
      result += c;
  }
  return result + '\'';
}

std::string split_point(const wire::KeyspaceStatus& k) {
  return k.ordered() ? "after key " + quoted_key(k.split().after_key())
                     : "at slot " + std::to_string(k.split().slot());
}

std::string keyspaces_text(const wire::StatusReply& s) {
  table result{{"KEYSPACE", "REPLICAS", "CONFLICTS", "READ", "WRITE", "QUORUM",
                "TTL", "HASH TAGS", "PARTITIONS", "READ-ONLY", "KEYS", "SIZE",
                "REQUESTS/S"},
               {10, 11, 12}};
  for (const auto& k : s.keyspaces()) {
    auto if_leaderless = [&k](const std::string& setting) {
      return k.partitions() == 0 && k.cache_mb() == 0 ? setting : "-";
    };
    result.add(
      {k.name(), k.replication(), k.policy(), if_leaderless(k.default_read()),
       if_leaderless(k.default_write()), if_leaderless(k.write_quorum()),
       k.default_ttl_s() == 0 ? "none" : show_seconds(k.default_ttl_s()),
       k.hash_tags() ? "on" : "off",
       k.partitions() == 0 ? "-" : std::to_string(ranges_of(k).size()),
       k.read_only() ? "on" : "off",
       counted_cell(k.usage(), std::to_string(k.usage().keys())),
       counted_cell(k.usage(), show_bytes(k.usage().bytes(), quota_unit_step)),
       k.has_usage() ? std::to_string(k.usage().requests_per_second()) : "-"});
  }
  auto text = result.str();
  for (const auto& k : s.keyspaces())
    text += quota_line(k);
  for (const auto& k : s.keyspaces())
    if (k.cache_mb() != 0)
      text += "keyspace " + k.name() + " uses up to "
              + std::to_string(k.cache_mb()) + " MB on each node\n";
  for (const auto& k : s.keyspaces())
    if (k.has_feed())
      text += "keyspace " + k.name() + " has a change feed ("
              + k.feed().content() + ") that keeps "
              + show_seconds(k.feed().retention_s()) + ", up to "
              + std::to_string(k.feed().max_mb()) + " MB for each partition\n";
  for (const auto& k : s.keyspaces())
    if (k.transactions())
      text += "keyspace " + k.name() + (k.ordered() ? " is ordered and" : "")
              + " has transactions across partitions\n";
  for (const auto& k : s.keyspaces())
    if (k.has_merge())
      text += "keyspace " + k.name() + " is merging partition "
              + std::to_string(k.merge().source()) + " into partition "
              + std::to_string(k.merge().target()) + '\n';
    else if (k.has_split())
      text += "keyspace " + k.name() + " is splitting partition "
              + std::to_string(k.split().source()) + ' ' + split_point(k)
              + '\n';
    else if (k.split_mb() != 0)
      text += "keyspace " + k.name() + " splits partitions at "
              + std::to_string(core::split_size_mb(
                k.split_mb(), static_cast<size_t>(k.ranges_size())))
              + " MB or " + std::to_string(k.split_ops())
              + " commands per second\n";
    else if (!k.splits().empty())
      text += "keyspace " + k.name() + " allows manual splits\n";
  for (const auto& option : core::keyspace_options())
    text += option.key == "serves" ? ports_line(s) : option_lines(s, option);
  text += strong_reads_line(s);
  for (const auto& k : s.keyspaces())
    if (!k.closing().empty())
      text += "keyspace " + k.name() + " is being " + k.closing()
              + " and refuses requests until each partition has a majority; "
                "to keep the data, run 'covey keyspace cancel "
              + k.name() + "'\n";
  return text + tables_text(s);
}

nlohmann::ordered_json keyspaces_json(const wire::StatusReply& s) {
  auto result = nlohmann::ordered_json::array();
  for (const auto& k : s.keyspaces()) {
    result.push_back(
      {{"name", k.name()},
       {"replication", k.replication()},
       {"policy", k.policy()},
       {"default_read", k.default_read()},
       {"default_write", k.default_write()},
       {"write_quorum", k.write_quorum()},
       {"default_ttl_s", k.default_ttl_s()},
       {"hash_tags", k.hash_tags()},
       {"partitions", ranges_of(k).size()},
       {"read_only", k.read_only()},
       {"closing", k.closing()},
       {"cache_mb", k.cache_mb()},
       {"feed", k.has_feed() ? k.feed().content() : "off"},
       {"feed_retention_s", k.feed().retention_s()},
       {"feed_mb", k.feed().max_mb()},
       {"splits", k.splits().empty() ? "off" : k.splits()},
       {"split_mb", k.split_mb()},
       {"split_ops", k.split_ops()},
       {"ranges", ranges_json(k)},
       {"split", split_json(k)},
       {"merge", merge_json(k)},
       {"ordered", k.ordered()},
       {"transactions", k.transactions()},
       {"usage", usage_json(k)},
       {"tables", tables_json(s, k.name())},
       {"quota", options_json<nlohmann::ordered_json>(k, true)}});
    result.back().update(options_json<nlohmann::ordered_json>(k));
  }
  return result;
}

} // namespace covey::client
