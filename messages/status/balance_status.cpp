#include "covey/messages/status/balance_status.hpp"

#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/scaling/leader_load.hpp"
#include "covey/messages/status/change_obstacles.hpp"
#include "covey/messages/status/partition_health.hpp"

#include <absl/strings/str_cat.h>
#include <map>
#include <string>

namespace covey {

namespace {

using members_by_name = std::map<std::string, core::member_index>;

void add_led_partitions(const wire::StatusReply& status,
                        const core::cluster_view& view,
                        const members_by_name& members,
                        core::balance_input& out) {
  for (const auto& x : status.partitions()) {
    const auto* ks = view.find_keyspace(x.keyspace());
    auto leader = members.find(x.leader());
    if (ks == nullptr || x.leader() != status.node() || leader == members.end())
      continue;
    auto& load = out.partitions[{ks->instance, x.partition()}];
    // A deposed leader may not know that yet.
    if (x.term() < load.term)
      continue;
    load
      = {leader->second,    {}, x.cost_us(), x.term(), x.load_is_indivisible(),
         x.split_obstacle()};
    // A collector of release 0.6.0 sends no sizes of partitions.
    out.space.partition_bytes.try_emplace({ks->instance, x.partition()},
                                          x.bytes());
    for (const auto& name : x.voters())
      if (auto voter = members.find(name); voter != members.end())
        load.voters.push_back(voter->second);
  }
}

} // namespace

core::balance_input balance_input_of(const cluster_survey& survey,
                                     const core::cluster_view& view,
                                     core::cluster_space space) {
  core::balance_input result;
  result.space = std::move(space);
  result.members.assign(view.members(), core::member_capacity{false});
  members_by_name members;
  for (core::member_index m = 0; m < view.members(); ++m)
    if (core::holds_slots(view.at(m)))
      members[view.at(m).name] = m;
  for (const auto& row : survey.status.members()) {
    auto m = members.find(row.name());
    if (m == members.end())
      continue;
    auto health = static_cast<core::health>(row.health());
    auto report = survey.reports.find(row.id());
    auto& x = result.members[m->second];
    x.is_down = health == core::health::down;
    x.is_full = row.disk_full();
    x.is_fit = row.sickness() == 0 && !row.on_probation();
    if (!x.is_fit && m->second < result.space.disks.size())
      result.space.disks[m->second].is_available = false;
    if (report == survey.reports.end())
      continue;
    x.is_up = health == core::health::up;
    for (const auto& statistic : report->second.status().statistics())
      if (statistic.name() == "workers.count")
        x.workers = static_cast<uint32_t>(statistic.value());
    add_led_partitions(report->second.status(), view, members, result);
  }
  return result;
}

std::string missing_copy_in(const cluster_survey& survey) {
  for (const auto& m : survey.status.members())
    if (m.catching_up() || m.disk_full())
      return m.name()
             + (m.disk_full() ? " has a full disk" : " is catching up");
  partition_table partitions{survey.status};
  for (const auto& [id, report] : survey.reports) {
    partitions.add(report.status());
    if (statistic_named(report.status(), "engine.damaged_ranges") != 0)
      return report.status().node() + " has damaged data";
  }
  for (const auto& [keyspace, rows] : partitions.keyspaces())
    for (const auto& x : rows)
      if (auto state = partition_state(x); state != "healthy")
        return absl::StrCat("partition ", x.partition(), " of keyspace ",
                            keyspace, " is ", state);
  return {};
}

void describe_plan(const core::balance_plan& plan,
                   const core::cluster_view& view,
                   const core::balance_input& in, wire::BalanceStatus& out) {
  out.set_waiting(plan.waiting);
  for (const auto& x : plan.moves) {
    auto& row = *out.add_moves();
    row.set_keyspace(x.change.keyspace);
    row.set_partition(x.change.partition);
    row.set_from(view.at(x.from).name);
    row.set_to(view.at(x.to).name);
    row.set_added(x.added ? view.at(*x.added).name : "");
    row.set_dropped(x.dropped ? view.at(*x.dropped).name : "");
    row.set_reason(core::to_string(x.reason));
  }
  for (core::member_index m = 0; m < plan.outlook.size(); ++m) {
    auto load = core::judge_leaders(view, in, plan.outlook[m]);
    if (load.cost_us == 0)
      continue;
    auto& row = *out.add_members();
    row.set_name(view.at(m).name);
    row.set_cost_us(load.cost_us);
    row.set_planned_us(load.planned_us);
    row.set_obstacle(load.obstacle);
  }
}

void add_leader_loads(const wire::BalanceStatus& status, const core::epoch& x,
                      std::vector<core::node_load>& loads) {
  for (const auto& row : status.members())
    for (auto& load : loads)
      if (x.members[load.who].name == row.name())
        load.leaders = {row.cost_us(), row.planned_us(), row.obstacle()};
}

} // namespace covey
