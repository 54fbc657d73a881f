// covey balance: what each partition costs, and where it is going.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/ask_members.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/core/cluster/changes/partition_planner.hpp"
#include "covey/messages/status/partition_health.hpp"

#include <map>
#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

constexpr auto balance_survey_timeout = std::chrono::milliseconds{2000};

struct balance_overview {
  partition_table partitions;
  /// Of the member that plans.
  wire::BalanceStatus plan;
};

std::vector<wire::StatusReply>
ask_other_members(const options& opts, const wire::StatusReply& first) {
  std::vector<node_address> others;
  for (const auto& m : first.members())
    if (auto address = parse_node_address(m.address());
        address && m.up() && m.name() != first.node())
      others.push_back(*address);
  return ask_members(others, opts, balance_survey_timeout);
}

balance_overview survey_balance(const options& opts,
                                const wire::StatusReply& first) {
  balance_overview result{partition_table{first}, first.balance()};
  result.partitions.add(first);
  for (const auto& reply : ask_other_members(opts, first)) {
    result.partitions.add(reply);
    if (reply.has_balance() && reply.node() == reply.balance().planner()
        && first.node() != first.balance().planner())
      result.plan = reply.balance();
  }
  result.plan.set_paused(first.balance().paused());
  return result;
}

std::string share_of_worker(uint64_t cost_us) {
  return core::percent(static_cast<double>(cost_us) / core::worker_capacity_us);
}

std::string planned_moves_text(const wire::BalanceStatus& plan) {
  if (plan.moves().empty())
    return "no moves are planned\n";
  table moves{{"KEYSPACE", "PARTITION", "LEADER", "REPLICA", "REASON"}, {1}};
  for (const auto& x : plan.moves())
    moves.add({x.keyspace(), std::to_string(x.partition()),
               x.from() == x.to() ? x.to() : x.from() + " -> " + x.to(),
               x.added().empty() && x.dropped().empty()
                 ? "-"
                 : x.dropped() + " -> " + x.added(),
               x.reason()});
  return "next moves:\n" + moves.str();
}

std::string balance_text(const wire::StatusReply& status,
                         const balance_overview& x) {
  if (x.partitions.keyspaces().empty())
    return "the cluster has no linearizable keyspace\n";
  table partitions{{"KEYSPACE", "PARTITION", "LEADER", "CPU", "SIZE"},
                   {1, 3, 4}};
  std::map<std::string, std::pair<size_t, uint64_t>> led;
  for (const auto& [keyspace, rows] : x.partitions.keyspaces())
    for (const auto& row : rows) {
      partitions.add({keyspace, std::to_string(row.partition()),
                      row.leader().empty() ? "-" : row.leader(),
                      share_of_worker(row.cost_us()), show_bytes(row.bytes())});
      ++led[row.leader()].first;
      led[row.leader()].second += row.cost_us();
    }
  table members{{"MEMBER", "LEADS", "CPU"}, {1, 2}};
  for (const auto& m : status.members())
    members.add({m.name(), std::to_string(led[m.name()].first),
                 share_of_worker(led[m.name()].second)});
  auto result = partitions.str() + '\n' + members.str() + '\n';
  for (const auto& m : x.plan.members())
    if (!m.obstacle().empty())
      result += m.name() + ": " + for_terminal(m.obstacle()) + '\n';
  if (x.plan.paused())
    result += "balancing is paused; run 'covey balance resume' to continue\n";
  if (!x.plan.waiting().empty())
    result += "balancing waits: " + for_terminal(x.plan.waiting()) + '\n';
  return result + planned_moves_text(x.plan);
}

nlohmann::ordered_json balance_json(const balance_overview& x) {
  auto partitions = nlohmann::ordered_json::array();
  for (const auto& [keyspace, rows] : x.partitions.keyspaces())
    for (const auto& row : rows)
      partitions.push_back({{"keyspace", keyspace},
                            {"partition", row.partition()},
                            {"leader", row.leader()},
                            {"cost_us", row.cost_us()},
                            {"bytes", row.bytes()}});
  auto moves = nlohmann::ordered_json::array();
  for (const auto& move : x.plan.moves())
    moves.push_back({{"keyspace", move.keyspace()},
                     {"partition", move.partition()},
                     {"from", move.from()},
                     {"to", move.to()},
                     {"added", move.added()},
                     {"dropped", move.dropped()},
                     {"reason", move.reason()}});
  auto obstacles = nlohmann::ordered_json::array();
  for (const auto& m : x.plan.members())
    if (!m.obstacle().empty())
      obstacles.push_back({{"member", m.name()}, {"why", m.obstacle()}});
  return {{"planner", x.plan.planner()},
          {"paused", x.plan.paused()},
          {"waiting", x.plan.waiting()},
          {"partitions", partitions},
          {"moves", moves},
          {"obstacles", obstacles}};
}

int switch_balancing(const options& opts, client& kv) {
  auto pauses = opts.verb == "pause";
  wire::MemberRequest request;
  request.set_verb(pauses ? wire::MemberRequest::PAUSE_BALANCING
                          : wire::MemberRequest::RESUME_BALANCING);
  auto reply = kv.change_members(request, opts.request);
  if (auto code = static_cast<errc>(reply.code()); code != errc::none)
    return report(opts.command, {code, reply.text(), false, false});
  std::string change = pauses ? "balancing is paused" : "balancing is resumed";
  print((opts.json ? json_text({{"change", change}}) : change) + '\n');
  return exits::done;
}

} // namespace

int run_balance(const options& opts, client& kv) {
  if (!opts.verb.empty())
    return switch_balancing(opts, kv);
  auto status = kv.status(opts.request);
  if (auto code = static_cast<errc>(status.code()); code != errc::none)
    return report(opts.command, {code, status.text(), false, false});
  auto overview = survey_balance(opts, status);
  print(opts.json ? json_text(balance_json(overview), 2) + '\n'
                  : balance_text(status, overview));
  return exits::done;
}

} // namespace covey::client
