// covey status and ring: tables for people, JSON for programs.

#include "covey/client/backup/possible_loss.hpp"
#include "covey/client/command/change_obstacles.hpp"
#include "covey/client/command/change_progress.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/command/data_centres.hpp"
#include "covey/client/command/partition_survey.hpp"
#include "covey/client/command/worker_summary.hpp"
#include "covey/client/common/ask_members.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/keyspace_list.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/client/common/unused_databases.hpp"
#include "covey/core/cluster/gossip/member_condition.hpp"
#include "covey/messages/status/trigger_reports.hpp"
#include "covey/messages/status/trimmed_streams.hpp"
#include "covey/messages/status/upgrade_state.hpp"

#include <algorithm>
#include <cstdio>
#include <map>

namespace covey::client {

namespace {

using nlohmann::ordered_json;

constexpr int shown_statistics = 16;

/// A member that takes longer has not answered.
constexpr auto patience = std::chrono::milliseconds{2000};

std::string epoch_text(uint64_t generation, uint64_t number) {
  return std::to_string(generation) + '.' + std::to_string(number);
}

ordered_json member_json(const wire::MemberStatus& m) {
  return {{"name", m.name()},
          {"id", m.id()},
          {"address", m.address()},
          {"rack", m.rack()},
          {"data_centre", m.data_centre()},
          {"weight", m.weight()},
          {"up", m.up()},
          {"slots", m.slots()},
          {"round_trip_us", m.round_trip_us()}};
}

/// Each node knows only what it keeps itself. Nothing where there is one data
/// centre.
std::optional<data_centre_lags> ask_for_lags(const options& opts,
                                             const wire::StatusReply& s) {
  if (data_centres_of(s, is_connected).size() < 2)
    return std::nullopt;
  data_centre_lags result{s};
  result.add(s);
  std::vector<node_address> others;
  for (const auto& m : s.members())
    if (auto where = parse_node_address(m.address());
        where && m.name() != s.node())
      others.push_back(*where);
  for (const auto& answer :
       ask_members(others, opts, std::min(patience, opts.request.timeout)))
    result.add(answer);
  return result;
}

std::vector<std::string> status_warnings(const wire::StatusReply& s,
                                         const partition_survey& survey) {
  std::vector<std::string> result{s.port_problems().begin(),
                                  s.port_problems().end()};
  for (const auto& m : s.members())
    if (auto cause = core::sickness_of(m.sickness());
        cause != core::sickness::none)
      result.push_back(m.name() + " is sick: its " + core::resource_of(cause)
                       + " is slow, so other replicas lead its partitions; "
                         "check that machine");
  for (auto& text : survey.damage_warnings())
    result.push_back(std::move(text));
  for (auto& text : survey.certificate_warnings())
    result.push_back(std::move(text));
  for (const auto& risks :
       {outage_risks(s, survey.partitions()), node_loss_risks(s)})
    for (const auto& x : risks)
      result.push_back(x.problem + "; " + x.advice + " '" + x.command + '\'');
  result.insert(result.end(), s.join_doubts().begin(), s.join_doubts().end());
  result.insert(result.end(), s.room_problems().begin(),
                s.room_problems().end());
  std::string standbys;
  for (const auto& x : s.keyspaces())
    if (x.standby() != 0)
      standbys += ' ' + x.name();
  if (!standbys.empty())
    result.push_back("standby keyspaces refuse clients:" + standbys);
  const std::string advice = "; see the console, or the log of 'covey backup "
                             "--follow' or 'covey restore --follow'";
  for (const auto& x : s.statistics()) {
    auto value = static_cast<uint64_t>(x.value());
    if (x.name() == "backup.point_deadline_s" && value != 0
        && value < s.clock_us() / 1'000'000)
      result.push_back("the next restore point is overdue" + advice);
    if (x.name() == "ports.full" && value != 0)
      result.push_back("a port of " + s.node()
                       + " refuses clients because it has too many "
                         "connections; see 'covey clients' and the node's log");
    if (x.name() == "backup.failing" && value != 0)
      result.push_back("the archiver or standby reports an error" + advice);
  }
  if (auto tables = tables_with_trimmed_streams(s); !tables.empty())
    result.push_back(
      "stream records were trimmed before 24 hours in " + tables.front()
      + (tables.size() > 1
           ? " and " + std::to_string(tables.size() - 1) + " more"
           : "")
      + "; raise dynamodb.stream-budget-mb, or the limit in the table's tags");
  for (const auto& x : s.triggers())
    if (auto trouble = trigger_trouble(x); !trouble.empty())
      result.push_back("the " + trouble + "; see the log of 'covey trigger'");
  if (const auto& upgrade = s.upgrade(); upgrade.unfinished())
    result.push_back("the upgrade is not finished: "
                     + upgrade_advice(upgrade, '\''));
  if (s.balance().paused())
    result.emplace_back(
      "balancing is paused; run 'covey balance resume' to continue");
  return result;
}

std::string status_json(const wire::StatusReply& s,
                        const partition_survey& partitions,
                        const std::optional<data_centre_lags>& lags,
                        const std::vector<std::string>& obstacles) {
  ordered_json object{{"cluster", s.cluster()},
                      {"node", s.node()},
                      {"version", s.version()},
                      {"epoch_generation", s.epoch_generation()},
                      {"epoch_number", s.epoch_number()},
                      {"run", s.run()},
                      {"uptime_s", s.uptime_s()},
                      {"durability", s.durability()}};
  const auto& upgrade = s.upgrade();
  object["cluster_version"] = upgrade.cluster_version();
  object["upgrade_unfinished"] = upgrade.unfinished();
  object["members"] = ordered_json::array();
  for (auto& m : s.members())
    object["members"].push_back(member_json(m));
  object["keyspaces"] = keyspaces_json(s);
  object["backups"] = possible_loss_json(s);
  if (!obstacles.empty())
    object["change_blocked_by"] = obstacles;
  object["statistics"] = ordered_json::object();
  for (auto& x : s.statistics())
    object["statistics"][x.name()] = x.value();
  object["data_centres"] = data_centres_json(data_centres_of(s, is_connected));
  if (lags)
    lags->add_to(object);
  if (!partitions.empty()) {
    object["partitions"] = partitions.json();
    object["leaders"] = partitions.leaders_json();
  }
  object["warnings"] = status_warnings(s, partitions);
  return json_text(object, 2) + '\n';
}

// What is zero tells people little; --json has everything.
std::string statistics_text(const wire::StatusReply& s) {
  table t{{"STATISTIC", "VALUE"}, {1}};
  auto shown = 0;
  for (auto& x : s.statistics()) {
    if (x.value() == 0 || shown == shown_statistics
        || x.name().rfind("workers.", 0) == 0)
      continue;
    ++shown;
    t.add({x.name(), std::to_string(x.value())});
  }
  auto result = shown == 0 ? std::string{} : '\n' + t.str();
  if (s.statistics_size() > shown)
    result += '(' + std::to_string(s.statistics_size() - shown)
              + " more with --json)\n";
  return result;
}

std::string workers_text(const wire::StatusReply& s) {
  worker_summary workers{s};
  if (workers.utilisation.empty())
    return {};
  return "worker utilisation: " + workers.utilisation_text()
         + "; storage shards: " + std::to_string(workers.shards) + '\n';
}

/// Keeps the tables that need attention or are busiest. Returns a line that
/// counts the others, if there are any.
std::string take_quiet_tables(wire::StatusReply& s) {
  constexpr int shown_tables = 20;
  auto& all = *s.mutable_tables();
  auto omitted = all.size() - shown_tables;
  if (omitted <= 0)
    return {};
  auto rank = [](const wire::TableStatus* table) {
    const auto& x = table->usage();
    return std::tuple{x.over_quota() || x.throttled() || x.stream_trimmed(),
                      x.requests_per_second(), x.bytes()};
  };
  std::stable_sort(all.pointer_begin(), all.pointer_end(),
                   [&rank](const auto* x, const auto* y) {
                     return rank(x) > rank(y);
                   });
  all.DeleteSubrange(shown_tables, omitted);
  return '(' + std::to_string(omitted) + " more tables with --all)\n";
}

std::string data_text(wire::StatusReply s, const partition_survey& partitions,
                      bool shows_all) {
  if (shows_all)
    return keyspaces_text(s) + possible_loss_text(s) + partitions.text();
  auto unused = take_unused_databases(s);
  auto notes = take_quiet_tables(s);
  if (!unused.empty())
    notes += unused_databases_line(unused);
  return keyspaces_text(s) + notes + possible_loss_text(s)
         + partitions.text({unused.begin(), unused.end()});
}

std::string status_text(const wire::StatusReply& s,
                        const partition_survey& partitions,
                        const std::optional<data_centre_lags>& lags,
                        const std::vector<std::string>& obstacles,
                        bool shows_all) {
  auto result = "cluster " + s.cluster() + ", seen from " + s.node()
                + " (covey " + s.version() + ", up "
                + show_seconds(s.uptime_s()) + ", durability " + s.durability()
                + "), epoch "
                + epoch_text(s.epoch_generation(), s.epoch_number()) + '\n'
                + workers_text(s) + '\n';
  table members{{"MEMBER", "ADDRESS", "RACK", "DC", "WEIGHT", "SLOTS", "STATE",
                 "ROUND TRIP"},
                {4, 5, 7}};
  for (auto& m : s.members())
    members.add({m.name(), m.address(), m.rack(), m.data_centre(),
                 std::to_string(m.weight()), std::to_string(m.slots()),
                 std::string{m.up() ? "up" : "down"}
                   + (m.disk_full() ? ", disk full" : ""),
                 m.up() && m.name() != s.node()
                   ? show_microseconds(m.round_trip_us())
                   : "-"});
  result += members.str() + data_centres_text(data_centres_of(s, is_connected));
  if (lags)
    result += '\n' + lags->str();
  auto warnings = status_warnings(s, partitions);
  result += warnings.empty() ? "" : "\n";
  for (const auto& line : warnings)
    result += "warning: " + line + '\n';
  return result + changes_text(s) + obstacles_text(obstacles) + '\n'
         + data_text(s, partitions, shows_all) + statistics_text(s);
}

// Slots that `m` would own if weights could be met exactly: its share of all
// that is owned, in its data centre if replication is per data centre.
double ideal_slots(const wire::StatusReply& s, const wire::MemberStatus& m) {
  auto per_data_centre
    = s.keyspaces_size() > 0
      && s.keyspaces(0).replication().find(':') != std::string::npos;
  double slots = 0;
  double weight = 0;
  for (auto& x : s.members()) {
    if (per_data_centre && x.data_centre() != m.data_centre())
      continue;
    slots += x.slots();
    weight += x.weight();
  }
  return weight == 0 ? 0 : slots * m.weight() / weight;
}

int ring_table(const options& opts, client& kv) {
  auto s = kv.status(opts.request);
  if (auto code = static_cast<errc>(s.code()); code != errc::none)
    return report("ring", {code, s.text(), false, false});
  table t{{"MEMBER", "RACK", "DC", "WEIGHT", "SLOTS", "OF IDEAL"}, {3, 4, 5}};
  auto array = ordered_json::array();
  std::string notes;
  for (auto& m : s.members()) {
    if (m.ring_share_percent() != 0)
      notes += m.name() + " has " + std::to_string(m.ring_share_percent())
               + "% of its weight, because its disk is small\n";
    auto ideal = ideal_slots(s, m);
    auto share = ideal == 0 ? 0 : 100.0 * m.slots() / ideal;
    char text[32];
    std::snprintf(text, sizeof(text), "%.1f%%", share);
    t.add({m.name(), m.rack(), m.data_centre(), std::to_string(m.weight()),
           std::to_string(m.slots()), text});
    array.push_back({{"name", m.name()},
                     {"rack", m.rack()},
                     {"data_centre", m.data_centre()},
                     {"weight", m.weight()},
                     {"slots", m.slots()},
                     {"percent_of_ideal", share}});
  }
  auto centres = data_centres_of(s, is_connected);
  if (opts.json)
    print(json_text({{"epoch_generation", s.epoch_generation()},
                     {"epoch_number", s.epoch_number()},
                     {"members", array},
                     {"data_centres", data_centres_json(centres)}},
                    2)
          + '\n');
  else
    print("epoch " + epoch_text(s.epoch_generation(), s.epoch_number()) + "\n\n"
          + t.str() + notes + data_centres_text(centres));
  return exits::done;
}

template <class Names>
std::string join(const Names& names) {
  std::string result;
  for (auto& name : names)
    result += (result.empty() ? "" : " ") + name;
  return result.empty() ? "none" : result;
}

/// For each data centre of the cluster: [{"name", "rack"}].
ordered_json homes_by_data_centre(const wire::RingReply& r,
                                  const wire::StatusReply& s) {
  auto result = ordered_json::object();
  for (const auto& m : s.members())
    if (!result.contains(m.data_centre()))
      result[m.data_centre()] = ordered_json::array();
  for (const auto& home : r.homes())
    for (const auto& m : s.members())
      if (m.name() == home)
        result[m.data_centre()].push_back(
          {{"name", m.name()}, {"rack", m.rack()}});
  return result;
}

/// Nothing if there is one data centre only.
std::string homes_text(const ordered_json& by_data_centre) {
  if (by_data_centre.size() < 2)
    return {};
  table t{{"DATA CENTRE", "RACK", "HOME"}};
  for (const auto& [name, homes] : by_data_centre.items()) {
    for (const auto& home : homes)
      t.add({name, home["rack"], home["name"]});
    if (homes.empty())
      t.add({name, "-", "none"});
  }
  return '\n' + t.str();
}

} // namespace

int run_status(const options& opts, client& kv) {
  auto s = kv.status(opts.request);
  if (auto code = static_cast<errc>(s.code()); code != errc::none)
    return report("status", {code, s.text(), false, false});
  auto lags = ask_for_lags(opts, s);
  // Any member may have a warning.
  auto partitions = survey_partitions(opts, s, true);
  auto obstacles = change_obstacles(opts, s);
  print(opts.json
          ? status_json(s, partitions, lags, obstacles)
          : status_text(s, partitions, lags, obstacles, opts.shows_all));
  return exits::done;
}

int run_ring(const options& opts, client& kv) {
  if (opts.key.empty())
    return ring_table(opts, kv);
  auto r = kv.ring(opts.key, opts.request);
  if (auto code = static_cast<errc>(r.code()); code != errc::none)
    return report("ring", {code, r.text(), false, false});
  // Where these members are; without an answer, only that is missing.
  auto centres = homes_by_data_centre(r, kv.describe(opts.request));
  if (opts.json) {
    ordered_json object;
    set_bytes(object, "key", opts.key);
    object["slot"] = r.slot();
    object["homes"]
      = std::vector<std::string>{r.homes().begin(), r.homes().end()};
    object["fallbacks"]
      = std::vector<std::string>{r.fallbacks().begin(), r.fallbacks().end()};
    object["homes_by_data_centre"] = centres;
    print(json_text(object) + '\n');
  } else {
    print("slot       " + std::to_string(r.slot()) + "\nhomes      "
          + join(r.homes()) + "\nfallbacks  " + join(r.fallbacks()) + '\n'
          + homes_text(centres));
  }
  return exits::done;
}

} // namespace covey::client
