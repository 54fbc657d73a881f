#include "covey/runtime/http/console_json.hpp"

#include "covey/core/base/printable.hpp"
#include "covey/messages/status/change_obstacles.hpp"
#include "covey/messages/status/data_centres.hpp"
#include "covey/messages/status/partition_health.hpp"
#include "covey/runtime/http/cluster_health.hpp"
#include "covey/runtime/http/idle_databases.hpp"
#include "covey/runtime/http/load_json.hpp"
#include "covey/runtime/http/report_lists.hpp"
#include "covey/runtime/http/status_json.hpp"

#include <map>
#include <nlohmann/json.hpp>
#include <utility>

namespace covey::runtime {

namespace {

using nlohmann::json;

json members_json(const cluster_survey& survey) {
  auto result = json::array();
  for (const auto& m : survey.status.members()) {
    auto row = member_json(m);
    row["build"] = m.build();
    if (m.tells_load())
      row["load"] = {{"busy_permille", m.busy_permille()},
                     {"requests_per_s", m.requests_per_s()},
                     {"p99_us", m.p99_us()},
                     {"disk_used", m.disk_used()},
                     {"disk_free", m.disk_free()}};
    row["report"] = "none";
    if (auto i = survey.reports.find(m.id()); i != survey.reports.end()) {
      const auto& own = i->second.status();
      row["report"] = "received";
      row["uptime_s"] = own.uptime_s();
      // Gossip counts reusable space in the files as free, unlike the metrics.
      if (m.tells_load())
        row["load"].update(
          {{"disk_used", statistic_named(own, "engine.table_bytes")},
           {"disk_free", statistic_named(own, "engine.disk_free_bytes")}});
      uint64_t clients = 0;
      for (const auto* name : {"clients", "clients.redis", "clients.memcached",
                               "clients.dynamodb"})
        clients += statistic_named(own, name);
      row["clients"] = clients;
    }
    result.push_back(std::move(row));
  }
  return result;
}

/// Each member knows only the hints that it holds itself.
json centres_json(const cluster_survey& survey) {
  std::map<std::string, backlog> backlogs;
  wire::StatusReply view;
  *view.mutable_members() = survey.status.members();
  for (const auto& [id, report] : survey.reports) {
    *view.mutable_statistics() = report.status().statistics();
    for (const auto& x : data_centres_of(view, is_connected))
      backlogs[x.name].add(x.lacks);
  }
  auto result = json::array();
  for (const auto& x : data_centres_of(survey.status, is_connected))
    result.push_back({{"name", x.name},
                      {"members", x.members()},
                      {"up", x.up.size()},
                      {"hints", backlogs[x.name].hints},
                      {"oldest_hint_s", backlogs[x.name].waiting_s}});
  return result;
}

/// A row is an array, because there may be thousands.
json partitions_json(const cluster_health& health) {
  auto result = json::array();
  for (const auto& [keyspace, partitions] : health.partitions) {
    auto rows = json::array();
    for (const auto& x : partitions)
      rows.push_back({x.id, x.state, x.leader, x.term, x.lag, x.problem,
                      x.better_data_centre, x.report.cost_us(),
                      x.report.bytes(), x.report.locked_keys(),
                      x.report.oldest_lock_ms(), x.report.aborts(),
                      split_wait(x.report)});
    result.push_back({{"keyspace", keyspace}, {"rows", std::move(rows)}});
  }
  return result;
}

json changes_json(const wire::StatusReply& status) {
  auto result = json::array();
  for (const auto& x : status.changes()) {
    result.push_back(change_json(x));
    result.back()["waiting"] = x.waiting();
    result.back()["held"]
      = x.waiting()
        && (status.joins_held() || status.join_doubts_size() > 0
            || status.room_problems_size() > 0);
  }
  return result;
}

/// Splits, merges and closings, without the keys at which partitions divide.
json keyspace_changes_json(const wire::StatusReply& status) {
  auto result = json::array();
  for (const auto& x : status.keyspaces()) {
    auto add = [&](const std::string& kind, uint32_t source, uint32_t target) {
      result.push_back({{"keyspace", x.name()},
                        {"kind", kind},
                        {"source", source},
                        {"target", target}});
    };
    if (x.has_split())
      add("split", x.split().source(), x.split().target());
    if (x.has_merge())
      add("merge", x.merge().source(), x.merge().target());
    if (!x.closing().empty())
      add(x.closing(), 0, 0);
  }
  return result;
}

json backup_json(const wire::BackupRecord& x) {
  if (x.completed_us() == 0)
    return nullptr;
  return {{"id", core::escaped_text(x.id())},
          {"date_ms", x.completed_us() / 1'000},
          {"keys", x.keys()},
          {"bytes", x.bytes()},
          {"incremental", x.incremental()}};
}

json triggers_json(const wire::StatusReply& status) {
  auto result = json::array();
  for (const auto& x : status.triggers())
    result.push_back({{"keyspace", x.keyspace()},
                      {"table", x.table()},
                      {"name", x.name()},
                      {"running", !x.silent()},
                      {"lag_ms", x.lag_ms()},
                      {"delivered", x.delivered()},
                      {"set_aside", x.set_aside()},
                      {"problem", x.problem()}});
  return result;
}

json overview_json(const cluster_survey& survey) {
  const auto& status = survey.status;
  auto health = health_of_cluster(survey);
  auto findings = json::array();
  for (const auto& x : health.findings)
    findings.push_back({{"severity", x.level},
                        {"problem", x.problem},
                        {"action", x.action},
                        {"page", x.page}});
  return {{"cluster", status.cluster()},
          {"node", status.node()},
          {"version", status.version()},
          {"epoch", std::to_string(status.epoch_generation()) + '.'
                      + std::to_string(status.epoch_number())},
          {"date_ms", status.clock_us() / 1'000},
          {"findings", std::move(findings)},
          {"members", members_json(survey)},
          {"data_centres", centres_json(survey)},
          {"keyspaces", keyspaces_json(status)},
          {"idle_databases", idle_databases(status)},
          {"partitions", partitions_json(health)},
          {"changes", changes_json(status)},
          {"keyspace_changes", keyspace_changes_json(status)},
          {"joins_held", status.joins_held()},
          {"events", events_json(survey)},
          {"last_hour", last_hour_json(survey)},
          {"triggers", triggers_json(status)},
          {"backup", backup_json(survey.last_backup)},
          {"oldest_point_ms", survey.last_backup.points().oldest_ms()},
          {"newest_point_ms", survey.last_backup.points().newest_ms()}};
}

std::string dump_json(const json& x) {
  return x.dump(-1, ' ', false, json::error_handler_t::replace);
}

} // namespace

std::string console_json::write(const survey_ptr& survey, const caller& by) {
  if (survey_.lock() != survey) {
    survey_ = survey;
    overview_ = dump_json(overview_json(*survey));
  }
  json viewer{
    {"name", by.policy->enforced ? by.who.describe() : ""},
    {"reads_all", by.may.has(core::keyspace_right::read, core::all_keyspaces)},
    {"anonymous", by.who.name().empty()},
    {"top", top_json(*survey, by)},
    {"hot_keys", hot_keys_json(*survey, by.may)},
    {"slow_commands", slow_commands_json(*survey, by.may)},
    {"warnings", warnings_json(*survey, by.may)}};
  return R"({"overview":)" + overview_ + R"(,"viewer":)" + dump_json(viewer)
         + '}';
}

} // namespace covey::runtime
