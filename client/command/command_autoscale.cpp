// covey autoscale: whether there are enough nodes, and who sees to it.

#include "covey/client/command/commands.hpp"
#include "covey/client/command/watch_lines.hpp"
#include "covey/client/command/worker_summary.hpp"
#include "covey/client/common/ask_members.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/core/cluster/scaling/hot_worker.hpp"
#include "covey/core/cluster/scaling/scaler.hpp"
#include "covey/core/cluster/scaling/scaling_basis.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

using core::percent;
using nlohmann::ordered_json;

constexpr auto status_timeout = std::chrono::milliseconds{2000};

/// The members that hold slots.
using member_list = std::vector<wire::MemberStatus>;

member_list serving_members(const wire::StatusReply& s) {
  member_list result;
  for (const auto& m : s.members())
    if (m.state() != static_cast<uint32_t>(core::member_state::joining))
      result.push_back(m);
  return result;
}

double disk_share_of(const wire::MemberStatus& m) {
  core::node_load load;
  load.disk_used = m.disk_used();
  load.disk_free
    = core::usable_free_bytes(m.disk_used(), m.disk_free(), m.disk_capacity());
  return m.disk_full() ? 1 : core::disk_share(load);
}

/// " in data centre dc1, rack r2".
std::string place(const std::string& data_centre, const std::string& rack) {
  auto result
    = data_centre.empty() ? std::string{} : " in data centre " + data_centre;
  if (!rack.empty())
    result += (result.empty() ? " in rack " : ", rack ") + rack;
  return result;
}

std::string advice_text(const wire::ScalingStatus::Advice& a) {
  auto what = static_cast<core::scaling>(a.what());
  if (what == core::scaling::retire)
    return "retire " + a.member();
  return what == core::scaling::stay
           ? "no change"
           : "add a node" + place(a.data_centre(), a.rack());
}

const char* word_of(core::scaling x) {
  return x == core::scaling::add      ? "add"
         : x == core::scaling::retire ? "retire"
                                      : "stay";
}

std::string loads_text(const member_list& members) {
  table t{{"MEMBER", "DC", "RACK", "BUSY", "REQUESTS/S", "P99", "DISK"},
          {3, 4, 5, 6}};
  for (const auto& m : members)
    t.add({m.name(), m.data_centre(), m.rack(),
           m.health() != 0   ? "not up"
           : !m.tells_load() ? "?"
                             : percent(m.busy_permille() / 1000.0),
           std::to_string(m.requests_per_s()), show_microseconds(m.p99_us()),
           percent(disk_share_of(m))});
  return t.str();
}

ordered_json loads_json(const member_list& members) {
  auto result = ordered_json::array();
  for (const auto& m : members)
    result.push_back({{"name", m.name()},
                      {"up", m.health() == 0},
                      {"busy", m.busy_permille() / 1000.0},
                      {"requests_per_s", m.requests_per_s()},
                      {"p99_us", m.p99_us()},
                      {"disk", disk_share_of(m)}});
  return result;
}

/// What each member is asked for more than for anything else.
std::vector<wire::StatusReply> ask_all(const options& opts,
                                       const member_list& members) {
  std::vector<node_address> addresses;
  for (const auto& m : members)
    if (auto where = parse_node_address(m.address()))
      addresses.push_back(*where);
  return ask_members(addresses, opts, status_timeout);
}

std::string hot_text(const std::vector<wire::StatusReply>& all) {
  std::string result;
  for (const auto& s : all)
    for (const auto& x : s.hot_keys())
      result += for_terminal(s.node() + ": " + percent(x.permille() / 1000.0)
                             + " of its requests are for " + x.keyspace() + "/"
                             + x.key())
                + '\n';
  return result;
}

ordered_json hot_json(const std::vector<wire::StatusReply>& all) {
  auto result = ordered_json::array();
  for (const auto& s : all)
    for (const auto& x : s.hot_keys()) {
      ordered_json row{{"member", s.node()}, {"keyspace", x.keyspace()}};
      set_bytes(row, "key", x.key());
      row["share"] = x.permille() / 1000.0;
      result.push_back(std::move(row));
    }
  return result;
}

std::string hot_workers_text(const std::vector<wire::StatusReply>& all,
                             double target) {
  std::string result;
  for (const auto& s : all) {
    worker_summary x{s};
    auto text = core::describe_hot_worker(x.utilisation, x.shards, target);
    if (!text.empty())
      result += for_terminal(s.node()) + ": " + text + '\n';
  }
  return result;
}

ordered_json workers_json(const std::vector<wire::StatusReply>& all,
                          double target) {
  auto result = ordered_json::array();
  for (const auto& s : all)
    if (worker_summary x{s}; !x.utilisation.empty())
      result.push_back({{"member", s.node()},
                        {"utilisation", x.utilisation},
                        {"shards", x.shards},
                        {"hot_worker", core::describe_hot_worker(
                                         x.utilisation, x.shards, target)}});
  return result;
}

/// What the member goes by that scales the cluster, or else the one that was
/// asked, unless other goals are given.
core::scaling_basis basis_of(const core::scaling_goals& given,
                             const wire::StatusReply& s,
                             const std::vector<wire::StatusReply>& all) {
  const auto* from = &s;
  for (const auto& x : all)
    if (x.code() == 0 && x.node() == s.scaling().member())
      from = &x;
  core::scaling_basis result;
  for (const auto& x : from->scaling().news())
    if (auto told = core::parse_scaling_basis(x.text()))
      result = *told;
  auto take = [](auto& to, auto other) {
    if (other != 0)
      to = other;
    return other != 0;
  };
  take(result.goals.busy, given.busy);
  take(result.goals.disk, given.disk);
  take(result.goals.p99_us, given.p99_us);
  if (take(result.goals.least_nodes, given.least_nodes))
    result.hours.least_nodes = 0;
  if (take(result.goals.most_nodes, given.most_nodes))
    result.hours.most_nodes = 0;
  return result;
}

std::string basis_text(const core::scaling_basis& x) {
  auto least = std::max(x.goals.least_nodes, x.hours.least_nodes);
  auto most = x.hours.most_nodes == 0
                ? x.goals.most_nodes
                : std::min(x.goals.most_nodes, x.hours.most_nodes);
  auto p99 = x.goals.p99_us == 0 ? std::string{}
                                 : ", p99 " + show_microseconds(x.goals.p99_us);
  return "targets: CPU " + percent(x.goals.busy) + ", disks "
         + percent(x.goals.disk) + " full" + p99 + "; " + std::to_string(least)
         + " to " + std::to_string(std::max(least, most)) + " nodes"
         + (x.hours.quiet ? "; scheduled quiet period" : "") + '\n';
}

/// The node knows the places and the sizes of all replicas, so it gives the
/// advice.
wire::StatusReply ask_for_advice(const options& opts, client& kv,
                                 const core::scaling_basis& basis,
                                 const std::vector<wire::StatusReply>& all) {
  wire::StatusRequest request;
  auto& question = *request.mutable_scaling();
  question.set_basis(core::to_string(basis));
  for (const auto& x : all)
    if (x.code() == 0 && x.node() == x.balance().planner())
      *question.mutable_balance() = x.balance();
  auto reply = kv.status(opts.request, request);
  if (reply.code() == 0 && !reply.scaling().has_advice()) {
    reply.set_code(static_cast<uint32_t>(errc::bad_message));
    reply.set_text(reply.node()
                   + " runs an older release; connect to an upgraded node, or "
                     "use the covey command of that release");
  }
  return reply;
}

int plan(const options& opts, client& kv, const wire::StatusReply& s) {
  auto all = ask_all(opts, serving_members(s));
  auto basis = basis_of(opts.scaling.goals, s, all);
  auto reply = ask_for_advice(opts, kv, basis, all);
  if (auto code = static_cast<errc>(reply.code()); code != errc::none)
    return report(opts.command, {code, reply.text(), false, false});
  auto now = serving_members(reply);
  const auto& advice = reply.scaling().advice();
  if (!opts.json) {
    print(loads_text(now) + hot_text(all)
          + hot_workers_text(all, basis.goals.busy) + '\n' + basis_text(basis)
          + for_terminal(advice_text(advice) + ": " + advice.why()) + '\n');
    return exits::done;
  }
  auto what = static_cast<core::scaling>(advice.what());
  ordered_json object{{"advice", word_of(what)}};
  if (what == core::scaling::add) {
    object["data_centre"] = advice.data_centre();
    object["rack"] = advice.rack();
    object["nodes"] = advice.nodes();
  } else if (what == core::scaling::retire) {
    object["member"] = advice.member();
  }
  object["why"] = advice.why();
  object["goals"] = {
    {"busy", basis.goals.busy},
    {"disk", basis.goals.disk},
    {"p99_us", basis.goals.p99_us},
    {"least_nodes", std::max(basis.goals.least_nodes, basis.hours.least_nodes)},
    {"most_nodes", basis.goals.most_nodes}};
  object["members"] = loads_json(now);
  object["hot_keys"] = hot_json(all);
  object["workers"] = workers_json(all, basis.goals.busy);
  print(json_text(object, 2) + '\n');
  return exits::done;
}

std::chrono::system_clock::time_point time_of(uint64_t date_us) {
  return std::chrono::system_clock::time_point{
    std::chrono::microseconds{date_us}};
}

std::string order_text(const wire::ScalingStatus& x) {
  auto what = static_cast<core::scaling>(x.order());
  if (what == core::scaling::add)
    return "a node is being added" + place(x.data_centre(), x.rack())
           + ", for a total of " + std::to_string(x.members()) + " nodes\n";
  return what == core::scaling::retire ? x.retired() + " is being retired\n"
                                       : std::string{};
}

/// Whether who is named does something about it: only that member can tell.
enum class scaler_state { acts, has_no_program, is_away };

/// `x` is what the member says that is named, if it can be asked.
scaler_state ask_scaler(const options& opts, const wire::StatusReply& s,
                        wire::ScalingStatus& x) {
  auto result = scaler_state::is_away;
  for (const auto& m : s.members())
    if (auto where = parse_node_address(m.address());
        where && m.name() == x.member())
      for (const auto& told : ask_members({*where}, opts, status_timeout))
        if (told.code() == 0 && told.has_scaling()) {
          result = told.scaling().why() == core::no_scaling_program
                     ? scaler_state::has_no_program
                     : scaler_state::acts;
          x = told.scaling();
        }
  return result;
}

std::string scaler_text(const wire::ScalingStatus& x, scaler_state state) {
  auto paused = x.paused() ? " (autoscaling is paused)" : "";
  if (state == scaler_state::acts)
    return x.member() + " runs the autoscaler" + paused + '\n';
  return "no autoscaler is active: the previous leader " + x.member()
         + (state == scaler_state::is_away
              ? " is not responding"
              : " no longer has autoscale.program set")
         + "; another member with autoscale.program, if any, takes over within "
           "a minute"
         + paused + '\n';
}

int status(const options& opts, const wire::StatusReply& s) {
  auto x = s.scaling();
  // Of who does not act it says nothing that holds.
  auto state
    = x.member().empty() ? scaler_state::is_away : ask_scaler(opts, s, x);
  if (state != scaler_state::acts && !x.member().empty())
    x.clear_why();
  if (opts.json) {
    ordered_json object{
      {"member", x.member()},
      {"acts", state == scaler_state::acts},
      {"paused", x.paused()},
      {"order", word_of(static_cast<core::scaling>(x.order()))},
      {"data_centre", x.data_centre()},
      {"rack", x.rack()},
      {"members", x.members()},
      {"retired", x.retired()}};
    set_bytes(object, "why", x.why());
    object["news"] = ordered_json::array();
    for (const auto& n : x.news()) {
      if (n.date_us() == 0)
        continue;
      ordered_json row{{"time", show_time(time_of(n.date_us()))}};
      set_bytes(row, "text", n.text());
      object["news"].push_back(std::move(row));
    }
    print(json_text(object, 2) + '\n');
    return exits::done;
  }
  if (x.member().empty()) {
    print("no autoscaler is active: "
          + (x.why().empty() || x.why() == core::no_scaling_program
               ? std::string{"autoscale.program is not set on any member, or "
                             "was set only moments ago"}
               : for_terminal(x.why()))
          + '\n');
    return exits::done;
  }
  auto text = scaler_text(x, state) + order_text(x);
  if (!x.why().empty())
    text += "now: " + for_terminal(x.why()) + '\n';
  for (const auto& n : x.news())
    if (n.date_us() != 0)
      text += show_time(time_of(n.date_us())) + " " + for_terminal(n.text())
              + '\n';
  print(text);
  return exits::done;
}

/// What a pause does not stop; empty: nothing.
std::string what_goes_on(const wire::ScalingStatus& x) {
  auto what = static_cast<core::scaling>(x.order());
  if (what == core::scaling::retire)
    return x.retired() + " is still being retired: run 'covey cancel "
           + x.retired()
           + "' before it has transferred all its slots to keep it";
  return what == core::scaling::add
           ? "the requested machine will be released unless its node joins"
           : std::string{};
}

int change_duty(const options& opts, client& kv) {
  wire::MemberRequest in;
  const auto& action = opts.scaling.action;
  in.set_verb(action == "pause"    ? wire::MemberRequest::PAUSE_SCALING
              : action == "resume" ? wire::MemberRequest::RESUME_SCALING
                                   : wire::MemberRequest::END_SCALING);
  auto r = kv.change_members(in, opts.request);
  auto code = static_cast<errc>(r.code());
  if (action == "end" && code == errc::none) {
    print(opts.json ? json_text({{"change", r.plan()}}) + '\n'
                    : r.plan() + '\n');
    return exits::done;
  }
  // It may be like that already, and orders may be under way.
  auto s = code == errc::none || code == errc::change_refused
             ? kv.status(opts.request)
             : wire::StatusReply{};
  const auto& now = s.scaling();
  auto is_so = !now.member().empty() && now.paused() == (action == "pause");
  if (code != errc::none && !(code == errc::change_refused && is_so))
    return report(opts.command, {code, r.text(), false, false});
  auto plan = code == errc::none ? r.plan()
              : now.paused()     ? "autoscaling is already paused"
                                 : "autoscaling is already running";
  auto goes_on = action == "pause" ? what_goes_on(now) : std::string{};
  if (opts.json)
    print(json_text({{"change", plan}, {"goes_on", goes_on}}) + '\n');
  else
    print(plan + '\n' + goes_on + (goes_on.empty() ? "" : "\n"));
  return exits::done;
}

} // namespace

int run_autoscale(const options& opts, client& kv) {
  const auto& action = opts.scaling.action;
  if (action != "plan" && action != "status")
    return change_duty(opts, kv);
  auto s = kv.status(opts.request);
  if (auto code = static_cast<errc>(s.code()); code != errc::none)
    return report(opts.command, {code, s.text(), false, false});
  return action == "plan" ? plan(opts, kv, s) : status(opts, s);
}

} // namespace covey::client
