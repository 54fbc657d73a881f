// covey balance: what each partition costs, and where it is going.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/ask_members.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/cluster/changes/partition_planner.hpp"
#include "covey/messages/status/partition_health.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

constexpr auto balance_survey_timeout = std::chrono::milliseconds{2000};
constexpr auto pause_poll_period = std::chrono::milliseconds{100};
constexpr auto pause_poll_limit = std::chrono::seconds{5};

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

/// A member keeps places off only if it has seen an epoch turn them off, and
/// they may not be on yet. A pause turns them on. It is refused while a member
/// runs an older version, and places cannot begin then.
void pause_all_members(const options& opts, client& kv,
                       const wire::StatusReply& status) {
  wire::MemberRequest pause;
  pause.set_verb(wire::MemberRequest::PAUSE_BALANCING);
  if (kv.change_members(pause, opts.request).code() != 0)
    return;
  auto lags = [](const wire::StatusReply& x) {
    return x.has_balance() && !x.balance().paused();
  };
  for (poll_schedule polls{pause_poll_period, pause_poll_limit};
       polls.next();) {
    auto others = ask_other_members(opts, status);
    if (std::none_of(others.begin(), others.end(), lags))
      return;
  }
}

/// The end of balancing resets the options that older releases do not have.
void warn_of_reset_options(const wire::StatusReply& before) {
  for (const auto& k : before.keyspaces()) {
    auto flags = k.leaders().empty() ? "" : " --leaders " + k.leaders();
    if (!k.stale_reads().empty() && k.stale_reads() != "off")
      flags += " --stale-reads " + k.stale_reads();
    if (!flags.empty())
      print_warning("balance", "options of keyspace " + k.name()
                                 + " were reset; after 'covey balance resume', "
                                   "restore them with 'covey keyspace alter "
                                 + k.name() + flags + '\'');
  }
}

int switch_balancing(const options& opts, client& kv,
                     const wire::StatusReply& before) {
  using request = wire::MemberRequest;
  request in;
  in.set_verb(opts.verb == "pause"    ? request::PAUSE_BALANCING
              : opts.verb == "resume" ? request::RESUME_BALANCING
                                      : request::END_BALANCING);
  auto reply = kv.change_members(in, opts.request);
  if (auto code = static_cast<errc>(reply.code()); code != errc::none)
    return report(opts.command, {code, reply.text(), false, false});
  if (opts.verb == "end")
    warn_of_reset_options(before);
  std::string change = opts.verb == "pause"    ? "balancing is paused"
                       : opts.verb == "resume" ? "balancing is resumed"
                                               : "balancing has ended";
  print((opts.json ? json_text({{"change", change}}) : change) + '\n');
  return exits::done;
}

} // namespace

int run_balance(const options& opts, client& kv) {
  auto status = kv.status(opts.request);
  if (auto code = static_cast<errc>(status.code()); code != errc::none)
    return report(opts.command, {code, status.text(), false, false});
  if (!status.has_balance())
    return report(opts.command,
                  {errc::change_refused,
                   status.node() + " runs an older version; upgrade it first",
                   false, false});
  if (opts.verb == "end")
    pause_all_members(opts, kv, status);
  if (!opts.verb.empty())
    return switch_balancing(opts, kv, status);
  auto overview = survey_balance(opts, status);
  print(opts.json ? json_text(balance_json(overview), 2) + '\n'
                  : balance_text(status, overview));
  return exits::done;
}

} // namespace covey::client
