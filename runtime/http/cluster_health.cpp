#include "covey/runtime/http/cluster_health.hpp"

#include "covey/core/base/printable.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/messages/status/change_obstacles.hpp"
#include "covey/messages/status/data_centres.hpp"
#include "covey/messages/status/partition_geography.hpp"
#include "covey/messages/status/trigger_reports.hpp"
#include "covey/messages/status/trimmed_streams.hpp"
#include "covey/messages/status/upgrade_state.hpp"
#include "covey/runtime/http/idle_databases.hpp"

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

namespace covey::runtime {

namespace {

/// Replaces the state "leaderless", which is also a kind of keyspace.
constexpr const char* no_leader = "without a leader";
constexpr size_t max_named = 8;
constexpr uint64_t day_s = 86'400;
// The same thresholds as in configs/monitoring/alerts.yml.
constexpr uint64_t min_free_disk_bytes = uint64_t{2} << 30;
constexpr uint64_t max_hint_age_s = 900;
constexpr uint64_t min_certificate_life_s = 14 * day_s;
/// Allows for a daily backup that takes long.
constexpr uint64_t max_backup_age_s = 2 * day_s;

/// What a rule knows of one member.
struct member_facts {
  const wire::MemberStatus& row;
  /// From its report; empty if it has sent none.
  const wire::StatusReply& own;
  uint64_t now_s;

  bool is_down() const {
    return row.health() == static_cast<uint32_t>(core::health::down);
  }
  core::sickness sickness() const {
    return core::sickness_of(row.sickness());
  }
  bool has_reported() const {
    return !own.node().empty();
  }
  uint64_t operator[](std::string_view statistic) const {
    return statistic_named(own, statistic);
  }
};

struct member_rule {
  severity level;
  /// Followed by the members' names.
  const char* problem;
  const char* action;
  const char* page;
  bool (*applies)(const member_facts&);
};

constexpr member_rule member_rules[] = {
  {severity::warning, "Down",
   "Check the node's log and restart it. If its disk or machine is "
   "permanently lost, replace the node. Keys stay available while a majority "
   "of their replicas is up.",
   "recover.md",
   [](const member_facts& m) {
     return m.is_down();
   }},
  {severity::warning, "Not responding",
   "Run `covey members`. If other nodes reach the member, check the network "
   "and the TLS certificates between it and this node. Otherwise check its "
   "load and its log.",
   "troubleshoot.md",
   [](const member_facts& m) {
     return !m.is_down() && !m.has_reported();
   }},
  {severity::critical, "Storage errors",
   "Do not stop other nodes. The node's log names the error, and what keeps "
   "the node from being rebuilt from the other replicas.",
   "recover.md#repair-a-failing-file",
   [](const member_facts& m) {
     return has_failing_storage(m.own);
   }},
  {severity::critical, "A port has no suitable keyspace",
   "Its requests fail. Run `covey status` against the node, which names the "
   "port and the remedy.",
   "keyspaces.md#serve-a-keyspace-on-a-port",
   [](const member_facts& m) {
     return m["ports.failing"] != 0;
   }},
  {severity::critical, "A port refuses clients",
   "It has too many connections. Run `covey clients` against the node to find "
   "an application that leaks them, or raise the port's limit.",
   "troubleshoot.md#a-port-is-full",
   [](const member_facts& m) {
     return m["ports.full"] != 0;
   }},
  {severity::critical, "Disk full",
   "The node rejects writes but still serves reads. Free some space, delete "
   "data or add a node.",
   "troubleshoot.md#a-disk-is-full",
   [](const member_facts& m) {
     return m.row.disk_full();
   }},
  {severity::warning, "Less than 2 GB of free disk",
   "Free some space or add a node before the disk is full.",
   "troubleshoot.md#a-disk-is-full",
   [](const member_facts& m) {
     // The figure from gossip can be a minute old.
     auto free
       = m.has_reported() ? m["engine.disk_free_bytes"] : m.row.disk_free();
     return !m.row.disk_full() && free != 0 && free < min_free_disk_bytes;
   }},
  {severity::warning, "Disk stalled",
   "Writes go to the other replicas meanwhile. Check the disk's load and "
   "errors.",
   "troubleshoot.md#requests-are-slow",
   [](const member_facts& m) {
     return m.row.stalled();
   }},
  {severity::warning, "Sick because of a slow disk",
   "Other replicas lead its partitions meanwhile. Check the disk's load, "
   "limits and errors.",
   "troubleshoot.md#a-node-is-sick",
   [](const member_facts& m) {
     return m.sickness() == core::sickness::disk && !m.row.stalled();
   }},
  {severity::warning, "Sick because of a slow network",
   "Other replicas lead its partitions meanwhile. Check the machine's network "
   "for congestion and packet loss.",
   "troubleshoot.md#a-node-is-sick",
   [](const member_facts& m) {
     return m.sickness() == core::sickness::network;
   }},
  {severity::warning, "Sick because of a lack of CPU time",
   "Other replicas lead its partitions meanwhile. Check the machine's CPU "
   "quota, its other processes and swapping.",
   "troubleshoot.md#a-node-is-sick",
   [](const member_facts& m) {
     return m.sickness() == core::sickness::cpu;
   }},
  {severity::warning, "Keeping an old data directory",
   "It may hold writes that no other replica has. `covey status` names it. "
   "Check your data, and then delete the directory.",
   "recover.md#replace-a-lost-or-damaged-disk",
   [](const member_facts& m) {
     return m.own.erasure().set_aside_size() != 0;
   }},
  {severity::warning, "Clock is wrong",
   "Fix time synchronization on the machine. Deleted and expired records are "
   "not purged until the clocks agree.",
   "troubleshoot.md#a-clock-is-wrong",
   [](const member_facts& m) {
     return m.row.clock_off();
   }},
  {severity::warning, "Holding hints for over 15 minutes",
   "Start the members that are down. If all are up, check their disks and the "
   "bandwidth between them.",
   "troubleshoot.md#replicas-differ",
   [](const member_facts& m) {
     return m["hints.waiting_s"] > max_hint_age_s;
   }},
  {severity::warning, "Anti-entropy repair is over a day old",
   "Start the members that are down. Replace one that is permanently lost, "
   "because it also blocks purging.",
   "troubleshoot.md#replicas-differ",
   [](const member_facts& m) {
     return m["repair.compared_s_ago"] > day_s;
   }},
  {severity::warning, "A TLS certificate expires within 14 days",
   "Replace the files of the node's certificate or of the CA; no restart is "
   "needed.",
   "security.md",
   [](const member_facts& m) {
     auto expiry_s = m["security.certificate_expiry_s"];
     return expiry_s != 0 && expiry_s < m.now_s + min_certificate_life_s;
   }},
  {severity::warning, "The TLS certificate lacks the node's address",
   "Clients that verify names cannot connect. The node's log has the address "
   "and the `covey certs` command that adds it.",
   "security.md#names-in-certificates",
   [](const member_facts& m) {
     return m["security.certificate_mismatch"] != 0;
   }},
  {severity::notice, "Log lines were dropped since the start",
   "Check the disk of the log and the audit log, or the collector that reads "
   "them.",
   "run.md#read-and-rotate-the-log",
   [](const member_facts& m) {
     return m["log.dropped_lines"] + m["log.dropped_audit_lines"] != 0;
   }},
  {severity::notice, "An actor has crashed and was restarted",
   "This is a bug in covey. Report it and include the node's log.",
   "troubleshoot.md",
   [](const member_facts& m) {
     return m["supervisor.restarts"] > 0;
   }},
};

std::string list_of_names(const std::vector<std::string>& names) {
  std::string result;
  for (size_t i = 0; i < std::min(names.size(), max_named); ++i)
    result += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > max_named)
    result += " and " + std::to_string(names.size() - max_named) + " more";
  return result;
}

const wire::StatusReply& reported_status(const cluster_survey& survey,
                                         const wire::MemberStatus& m) {
  auto i = survey.reports.find(m.id());
  return i != survey.reports.end() ? i->second.status()
                                   : wire::StatusReply::default_instance();
}

/// The partitions whose followers name a leader among `unheard`.
std::map<std::pair<std::string, uint32_t>, std::string>
unheard_leaders(const cluster_survey& survey,
                const std::set<std::string>& unheard) {
  std::map<std::pair<std::string, uint32_t>, std::string> result;
  for (const auto& [id, report] : survey.reports)
    for (const auto& x : report.status().partitions())
      if (unheard.count(x.leader()) != 0)
        result[{x.keyspace(), x.partition()}] = x.leader();
  return result;
}

void judge_partitions(const cluster_survey& survey,
                      const partition_table& table, cluster_health& out) {
  leader_locations locations{survey.status};
  std::set<std::string> unheard;
  for (const auto& m : survey.status.members())
    if (m.up() && survey.reports.count(m.id()) == 0)
      unheard.insert(m.name());
  auto named_leaders = unheard_leaders(survey, unheard);
  for (const auto& [keyspace, partitions] : table.keyspaces())
    for (const auto& x : partitions) {
      auto better = locations.better_data_centre(x);
      partition_row row{x.partition(),
                        partition_state(x),
                        x.leader(),
                        x.term(),
                        0,
                        partition_remarks(x, better),
                        better,
                        x};
      if (row.state == "leaderless")
        row.state = no_leader;
      for (const auto& follower : x.followers())
        row.lag = std::max(row.lag, follower.lag());
      auto named = named_leaders.find({keyspace, row.id});
      auto is_named = named != named_leaders.end();
      if (row.leader.empty()
          && (is_named || (x.voter_count() == 0 && !unheard.empty()))) {
        row.state = "unknown";
        row.leader = is_named ? named->second : "";
        row.problem = "its leader has sent no report";
      }
      out.partitions[keyspace].push_back(std::move(row));
    }
}

void find_in_partitions(const wire::StatusReply& status, cluster_health& out) {
  auto in_state = [](const char* state) {
    return [state](const partition_row& row) {
      return row.state == state;
    };
  };
  auto add = [&status, &out](auto applies, finding x) {
    std::map<std::string, partition_count> by_keyspace;
    for (const auto& [keyspace, rows] : out.partitions)
      by_keyspace[keyspace] = {
        static_cast<size_t>(std::count_if(rows.begin(), rows.end(), applies)),
        rows.size()};
    auto counts = describe_counts(status, by_keyspace);
    x.problem += ": " + list_of_names(counts);
    if (!counts.empty())
      out.findings.push_back(std::move(x));
  };
  add(in_state(no_leader),
      {severity::critical, "Partitions without a leader",
       "Requests for these partitions fail. Start the voters that each one "
       "needs, or fix the network between them.",
       "troubleshoot.md#a-partition-has-no-leader"});
  add(
    in_state("degraded"),
    {severity::warning, "Degraded partitions",
     "Another failure could stop these partitions. Start or remove the member "
     "of the missing replica, or check its disk and network.",
     "troubleshoot.md#a-partition-is-degraded"});
  add(
    [](const partition_row& row) {
      return row.report.oldest_lock_ms() > old_lock_ms;
    },
    {severity::warning, "Partitions with old locks",
     "Requests for the locked keys fail. Check that every partition of the "
     "keyspace has a leader, and that the leaders reach each other.",
     "troubleshoot.md#keys-stay-locked"});
  add(
    [](const partition_row& row) {
      return !row.better_data_centre.empty();
    },
    {severity::notice, "Leaders outside the preferred data centre",
     "They move back once a replica there is up and has caught up.",
     "troubleshoot.md#leaders-are-in-the-wrong-data-centre"});
}

/// Only notices, because a cluster may have two data centres, or one replica,
/// on purpose.
void note_risks(std::vector<outage_risk> risks, const std::string& page,
                cluster_health& out) {
  for (auto& x : risks) {
    x.problem[0] = static_cast<char>(std::toupper(x.problem[0]));
    out.findings.push_back(
      {severity::notice, x.problem,
       "To prevent this, " + x.advice + " `" + x.command + "`.", page});
  }
}

void find_in_topology(const wire::StatusReply& status, cluster_health& out) {
  size_t reachable = 0;
  for (const auto& x : data_centres_of(status, is_connected)) {
    reachable += x.up.size();
    if (x.up.empty())
      out.findings.push_back(
        {severity::critical, "Data centre unreachable: " + x.name,
         "If its nodes are running, fix the network. The other data centres "
         "keep serving LOCAL consistency levels and store hints.",
         "recover.md#handle-a-data-centre-outage"});
  }
  auto members = static_cast<size_t>(status.members_size());
  if (2 * reachable <= members)
    out.findings.push_back(
      {severity::critical,
       status.node() + " reaches only " + std::to_string(reachable) + " of "
         + std::to_string(members) + " members, counting itself",
       "Quorum requests and changes to the cluster can fail here. Start the "
       "other members or fix the network, and compare another node's console.",
       "recover.md"});
}

void find_in_members(const cluster_survey& survey, cluster_health& out) {
  for (const auto& rule : member_rules) {
    std::vector<std::string> names;
    for (const auto& m : survey.status.members())
      if (rule.applies({m, reported_status(survey, m),
                        survey.status.clock_us() / 1'000'000}))
        names.push_back(m.name());
    if (!names.empty())
      out.findings.push_back({rule.level,
                              rule.problem + (": " + list_of_names(names)),
                              rule.action, rule.page});
  }
}

void find_in_changes(const cluster_survey& survey, cluster_health& out) {
  auto ask = [&survey](const std::vector<wire::MemberStatus>& members) {
    std::vector<wire::StatusReply> result;
    result.reserve(members.size());
    for (const auto& m : members)
      result.push_back(reported_status(survey, m));
    return result;
  };
  auto obstacles = obstacles_to_change(survey.status, ask);
  obstacles.resize(std::min(obstacles.size(), max_named));
  for (const auto& reason : obstacles)
    out.findings.push_back({severity::warning,
                            "The change in progress is blocked", reason + '.',
                            "troubleshoot.md#rebalancing-is-stuck"});
  for (const auto& text : survey.status.join_doubts())
    out.findings.push_back({severity::warning, "A join looks like a mistake",
                            text + '.', "resize.md#admit-a-held-node"});
  for (const auto& text : survey.status.room_problems())
    out.findings.push_back({severity::warning, "A change lacks disk space",
                            text + '.', "resize.md#disks-of-different-sizes"});
}

void find_in_keyspaces(const wire::StatusReply& status, cluster_health& out) {
  std::vector<std::string> full;
  std::vector<std::string> throttled;
  for (const auto& x : status.keyspaces()) {
    if (x.usage().over_quota())
      full.push_back(x.name());
    if (x.usage().throttled())
      throttled.push_back(x.name());
  }
  if (!full.empty())
    out.findings.push_back({severity::warning,
                            "Over the size quota: " + list_of_names(full),
                            "Writes that add data are rejected. Delete data, "
                            "or raise the quota with "
                            "`covey keyspace alter NAME --max-mb N`.",
                            "sharing.md"});
  if (!throttled.empty())
    out.findings.push_back(
      {severity::warning,
       "Throttled by the rate quota: " + list_of_names(throttled),
       "Requests are delayed or rejected. Run `covey clients` on each node to "
       "find the busiest clients and slow them down, or raise the quota with "
       "`covey keyspace alter NAME --max-rate N`.",
       "sharing.md"});
}

void find_standbys(const wire::StatusReply& status, cluster_health& out) {
  std::vector<std::string> names;
  for (const auto& x : status.keyspaces())
    if (x.standby() != 0)
      names.push_back(x.name());
  if (!names.empty())
    out.findings.push_back(
      {severity::notice, "Standby keyspaces: " + list_of_names(names),
       "Clients are refused until you run `covey restore LOCATION --promote`.",
       "continuous-backup.md#keep-a-standby"});
}

void find_unfinished_upgrade(const wire::UpgradeStatus& x,
                             cluster_health& out) {
  if (x.unfinished())
    out.findings.push_back({severity::notice, "The upgrade is not finished",
                            "The cluster version is " + x.cluster_version()
                              + ", and " + upgrade_advice(x, '`') + '.',
                            "upgrading.md#finish-the-upgrade"});
}

void find_in_tables(const wire::StatusReply& status, cluster_health& out) {
  std::vector<std::string> full;
  std::vector<std::string> throttled;
  for (const auto& x : status.tables()) {
    if (x.usage().over_quota())
      full.push_back(x.keyspace() + '/' + x.name());
    if (x.usage().throttled())
      throttled.push_back(x.keyspace() + '/' + x.name());
  }
  if (!full.empty())
    out.findings.push_back(
      {severity::warning,
       "Tables over their size quota: " + list_of_names(full),
       "Puts and updates are rejected. Delete items, or raise the quota with "
       "`covey keyspace alter NAME --table-max-mb LIST`.",
       "dynamodb.md#limit-a-table"});
  if (!throttled.empty())
    out.findings.push_back(
      {severity::warning,
       "Tables throttled by their rate quota: " + list_of_names(throttled),
       "Requests are rejected. Slow the clients down, or raise the quota with "
       "`covey keyspace alter NAME --table-max-rate LIST`.",
       "dynamodb.md#limit-a-table"});
  if (auto trimmed = tables_with_trimmed_streams(status); !trimmed.empty())
    out.findings.push_back(
      {severity::warning,
       "Streams trimmed before 24 hours: " + list_of_names(trimmed),
       "A reader that is behind loses records. Add disk space, or raise "
       "`dynamodb.stream-budget-mb`, or the limit in the table's tags.",
       "dynamodb.md#size-a-stream"});
}

void find_in_triggers(const wire::StatusReply& status, cluster_health& out) {
  for (const auto& x : status.triggers())
    if (auto trouble = trigger_trouble(x); !trouble.empty())
      out.findings.push_back(
        {severity::warning, "The " + trouble,
         "Read the log of the service that runs `covey trigger`. If the "
         "trigger is retired, run `covey trigger "
           + x.table() + " --name " + x.name() + " --remove`.",
         "triggers.md#monitor-a-trigger"});
}

void find_in_backups(const cluster_survey& survey, cluster_health& out) {
  if (const auto& x = survey.last_backup.points(); x.deadline_ms() != 0) {
    auto is_overdue = x.deadline_ms() < survey.status.clock_us() / 1000;
    if (is_overdue || !x.problem().empty())
      out.findings.push_back(
        {severity::warning,
         is_overdue ? "The next restore point is overdue"
                    : "The archiver or standby reports an error",
         "Check the service that runs `covey backup --follow` or "
         "`covey restore --follow`. "
           + core::printable_text(x.problem(), x.problem().size()),
         "continuous-backup.md#monitor-the-archiver"});
    return;
  }
  auto completed_s = survey.last_backup.completed_us() / 1'000'000;
  if (completed_s == 0)
    out.findings.push_back({severity::notice, "No backup is recorded",
                            "Run `covey backup DIRECTORY` on a schedule.",
                            "backup.md"});
  else if (completed_s + max_backup_age_s
           < survey.status.clock_us() / 1'000'000)
    out.findings.push_back(
      {severity::warning, "The last backup is over two days old",
       "Check the job that runs `covey backup`.", "backup.md"});
}

} // namespace

cluster_health health_of_cluster(const cluster_survey& survey) {
  cluster_health result;
  partition_table table{survey.status};
  for (const auto& [id, report] : survey.reports)
    table.add(report.status());
  judge_partitions(survey, table, result);
  find_in_topology(survey.status, result);
  find_in_members(survey, result);
  find_in_partitions(survey.status, result);
  find_in_changes(survey, result);
  find_in_keyspaces(survey.status, result);
  find_in_tables(survey.status, result);
  find_in_triggers(survey.status, result);
  find_in_backups(survey, result);
  find_standbys(survey.status, result);
  find_unfinished_upgrade(survey.status.upgrade(), result);
  note_risks(outage_risks(survey.status, table),
             "keyspaces.md#span-data-centres", result);
  note_risks(node_loss_risks(survey.status), "resize.md#grow-from-one-node",
             result);
  std::stable_sort(result.findings.begin(), result.findings.end(),
                   [](const finding& x, const finding& y) {
                     return x.level > y.level;
                   });
  return result;
}

} // namespace covey::runtime
