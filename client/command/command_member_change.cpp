// covey decommission, remove, weight and cancel: says what moves, and waits for
// it.

#include "covey/client/command/change_waiting.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/command/json_lines.hpp"
#include "covey/client/command/report.hpp"
#include "covey/client/command/table.hpp"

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

core::change_kind kind_of(const wire::MemberRequest& in) {
  if (in.verb() == wire::MemberRequest::LEAVE)
    return core::change_kind::leave;
  if (in.verb() == wire::MemberRequest::FORCE)
    return core::change_kind::recover;
  return in.verb() == wire::MemberRequest::REMOVE ? core::change_kind::remove
                                                  : core::change_kind::weight;
}

} // namespace

int run_member_change(const options& opts, client& kv) {
  const auto& in = opts.member_change;
  auto r = kv.change_members(in, opts.request);
  if (auto code = static_cast<errc>(r.code()); code != errc::none)
    return report(opts.command, {code, r.text(), false, false});
  print(opts.json ? plan_json(r, in.dry_run()) : plan_text(r, in.dry_run()));
  if (in.dry_run() || opts.no_wait || in.verb() == wire::MemberRequest::CANCEL
      || in.verb() == wire::MemberRequest::ACCEPT_LOSS)
    return exits::done;
  return wait_for_change(
    opts, kv,
    {kind_of(in),
     r.member_id(),
     in.weight(),
     {r.epoch_generation(), r.epoch_number()}},
    {"covey cancel", "the change to " + in.member()
                       + " was cancelled; the member is unchanged"});
}

} // namespace covey::client
