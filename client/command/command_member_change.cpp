// covey decommission, remove, weight, joins and cancel: says what moves, and
// waits for it.

#include "covey/client/command/change_waiting.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/client/common/warnings.hpp"

#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

using nlohmann::ordered_json;

std::string epoch_text(const wire::MemberReply& r) {
  return std::to_string(r.epoch_generation()) + "."
         + std::to_string(r.epoch_number());
}

/// What is lost, by keyspace, and what to do about it.
std::string losses_text(const wire::MemberReply& r, bool dry) {
  std::string result;
  for (const auto& name : r.survivors())
    result += (result.empty() ? "" : ", ") + name;
  if (!result.empty())
    result = (dry ? "members that would remain: " : "remaining members: ")
             + result + '\n';
  if (r.losses_size() == 0)
    return result;
  table t{{"KEYSPACE", "REPLICAS LEFT", "SLOTS", ""}, {2}};
  auto empty = false;
  for (const auto& x : r.losses()) {
    // A write was acknowledged by a majority, unless it asked for less.
    auto few = x.left() <= x.replicas() / 2;
    t.add({x.keyspace(),
           std::to_string(x.left()) + " of " + std::to_string(x.replicas()),
           std::to_string(x.slots()),
           x.left() == 0 ? "all data is lost"
           : few         ? "the latest writes may be lost"
                         : "writes at level ONE may be lost"});
    empty = empty || x.left() == 0;
  }
  result += t.str();
  if (empty)
    result += "slots with no remaining replica restart empty; use --json to "
              "list them and 'covey ring KEY' to find a key's slot\n";
  return result;
}

ordered_json losses_json(const wire::MemberReply& r) {
  auto result = ordered_json::array();
  for (const auto& x : r.losses()) {
    auto ranges = ordered_json::array();
    for (int i = 0; i < x.firsts_size() && i < x.lasts_size(); ++i)
      ranges.push_back({x.firsts(i), x.lasts(i)});
    ordered_json row{{"keyspace", x.keyspace()},
                     {"replicas", x.replicas()},
                     {"left", x.left()},
                     {"slots", x.slots()}};
    if (x.left() == 0)
      row["ranges"] = ranges;
    result.push_back(row);
  }
  return result;
}

std::string plan_text(const wire::MemberReply& r, bool dry) {
  auto result = (dry ? "would be epoch " + epoch_text(r)
                     : "epoch " + epoch_text(r) + " is decided")
                + ": " + r.plan() + '\n';
  return result + losses_text(r, dry) + moves_text(r.moves());
}

std::string plan_json(const wire::MemberReply& r, bool dry) {
  auto all = total_of(r.moves());
  ordered_json object{
    {"decided", !dry},
    {"epoch",
     {{"generation", r.epoch_generation()}, {"number", r.epoch_number()}}},
    {"change", r.plan()},
    {"slots", all.slots},
    {"about_bytes", all.bytes},
    {"moves", moves_json(r.moves())}};
  if (r.losses_size() > 0)
    object["losses"] = losses_json(r);
  if (r.survivors_size() > 0)
    object["survivors"]
      = std::vector<std::string>{r.survivors().begin(), r.survivors().end()};
  return json_text(object) + '\n';
}

/// Nothing if the request starts no rebalancing to wait for.
std::optional<core::change_kind> kind_of(const wire::MemberRequest& in) {
  switch (in.verb()) {
    case wire::MemberRequest::LEAVE:
    case wire::MemberRequest::LEAVE_SEVERAL:
      return core::change_kind::leave;
    case wire::MemberRequest::REMOVE:
    case wire::MemberRequest::REMOVE_SEVERAL:
      return core::change_kind::remove;
    case wire::MemberRequest::START_JOINS:
      return core::change_kind::join;
    case wire::MemberRequest::FORCE:
      return core::change_kind::recover;
    case wire::MemberRequest::WEIGHT:
      return core::change_kind::weight;
    default:
      return std::nullopt;
  }
}

} // namespace

int run_member_change(const options& opts, client& kv) {
  const auto& in = opts.member_change;
  auto r
    = send_after_warnings(opts.command, in, [&](const wire::MemberRequest& x) {
        return kv.change_members(x, opts.request);
      });
  if (auto code = static_cast<errc>(r.code()); code != errc::none)
    return report(opts.command, {code, r.text(), false, false});
  print(opts.json ? plan_json(r, in.dry_run()) : plan_text(r, in.dry_run()));
  auto kind = kind_of(in);
  if (in.dry_run() || opts.no_wait || !kind)
    return exits::done;
  core::epoch_id decided{r.epoch_generation(), r.epoch_number()};
  if (r.member_id().empty())
    return wait_for_change(
      opts, kv,
      change_progress{
        *kind, {r.member_ids().begin(), r.member_ids().end()}, decided},
      {"covey cancel", "the change was cancelled for at least one member; run "
                       "'covey members' to see the result"});
  return wait_for_change(
    opts, kv, {*kind, r.member_id(), in.weight(), decided},
    {"covey cancel", "the change to " + in.member()
                       + " was cancelled; the member is unchanged"});
}

} // namespace covey::client
