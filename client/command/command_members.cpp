// covey members: who is up, suspect or down, who says so, and which members are
// being changed.

#include "covey/client/command/change_obstacles.hpp"
#include "covey/client/command/change_progress.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/command/data_centres.hpp"
#include "covey/client/command/partition_survey.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/messages/status/member_words.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

using nlohmann::ordered_json;

/// How long it has been so, on the clock of the node that says it.
uint64_t lasts_ms(const wire::StatusReply& s, const wire::MemberStatus& m) {
  if (m.since_us() == 0 || m.since_us() > s.clock_us())
    return 0;
  return (s.clock_us() - m.since_us()) / 1000;
}

ordered_json members_json(const wire::StatusReply& s) {
  auto members = ordered_json::array();
  for (auto& m : s.members())
    members.push_back(
      {{"name", m.name()},
       {"id", m.id()},
       {"address", m.address()},
       {"rack", m.rack()},
       {"data_centre", m.data_centre()},
       {"state", health_of(m)},
       {"membership", membership_of(m)},
       {"slots_to_copy", m.slots_to_copy()},
       {"slots_copied", m.slots_copied()},
       {"bytes_copied", m.bytes_copied()},
       {"since_us", m.since_us()},
       {"for_ms", lasts_ms(s, m)},
       {"accusers",
        std::vector<std::string>{m.accusers().begin(), m.accusers().end()}},
       {"run", m.run()},
       {"heartbeat", m.heartbeat()},
       {"heartbeat_age_ms", m.heartbeat_age_ms()},
       {"round_trip_us", m.round_trip_us()},
       {"connected", m.up()},
       {"stalled", m.stalled()},
       {"sickness", sickness_of(m)},
       {"on_probation", m.on_probation()},
       {"disk_full", m.disk_full()},
       {"catching_up", m.catching_up()},
       {"clock_ahead_us", m.clock_ahead_us()},
       {"clock_off", m.clock_off()},
       {"requests_in_flight", m.load()},
       {"unflushed_ms", m.unflushed_ms()},
       {"version", m.build()}});
  auto changes = ordered_json::array();
  for (auto& c : s.changes())
    changes.push_back({{"member", c.member()},
                       {"change", change_text(c)},
                       {"under_way", changes.empty() && !c.waiting()}});
  return {
    {"node", s.node()},
    {"epoch",
     {{"generation", s.epoch_generation()}, {"number", s.epoch_number()}}},
    {"members", members},
    {"changes", changes},
    {"joins_held", s.joins_held()},
    {"data_centres", data_centres_json(data_centres_of(s, is_healthy))}};
}

std::string according_to(const wire::MemberStatus& m) {
  std::string result;
  for (auto& name : m.accusers())
    result += (result.empty() ? "" : " ") + name;
  return result.empty() ? "-" : result;
}

std::string clock_text(int64_t ahead_us) {
  auto seconds = (std::abs(ahead_us) + 500'000) / 1'000'000;
  return show_seconds(static_cast<uint64_t>(seconds))
         + (ahead_us > 0 ? " ahead" : " behind");
}

std::string state_text(const wire::MemberStatus& m) {
  std::string result = health_of(m);
  if (m.state() != 0)
    result += std::string{", "} + membership_of(m);
  if (auto cause = sickness_of(m); !cause.empty())
    result += ", sick (" + cause + ")";
  if (m.on_probation())
    result += ", on probation";
  if (m.stalled())
    result += ", disk stalled";
  if (m.disk_full())
    result += ", disk full";
  if (m.catching_up())
    result += ", catching up";
  if (m.clock_off())
    result += ", clock " + clock_text(m.clock_ahead_us());
  return result;
}

std::string members_text(const wire::StatusReply& s) {
  table t{{"MEMBER", "ID", "ADDRESS", "RACK", "DC", "STATE", "FOR",
           "ACCORDING TO", "RUN", "HEARTBEAT", "ROUND TRIP", "VERSION"},
          {6, 8, 9, 10}};
  for (auto& m : s.members()) {
    auto other = m.name() != s.node();
    auto met = m.run() != 0;
    t.add({m.name(), m.id().substr(0, 8), m.address(), m.rack(),
           m.data_centre(), state_text(m), show_seconds(lasts_ms(s, m) / 1000),
           according_to(m), met ? std::to_string(m.run()) : "-",
           met && other ? show_microseconds(m.heartbeat_age_ms() * 1000) : "-",
           m.up() && other ? show_microseconds(m.round_trip_us()) : "-",
           m.build().empty() ? "-" : m.build()});
  }
  auto changes = changes_text(s);
  for (const auto& text : s.join_doubts())
    changes += text + '\n';
  for (const auto& text : s.room_problems())
    changes += text + '\n';
  return "members of " + s.cluster() + ", as seen by " + s.node() + "\n\n"
         + t.str() + data_centres_text(data_centres_of(s, is_healthy))
         + changes;
}

} // namespace

int run_members(const options& opts, client& kv) {
  auto s = kv.status(opts.request);
  if (auto code = static_cast<errc>(s.code()); code != errc::none)
    return report("members", {code, s.text(), false, false});
  print(opts.json ? json_text(members_json(s), 2) + '\n' : members_text(s));
  if (!opts.json)
    print(obstacles_text(change_obstacles(opts, s)));
  if (!opts.json && s.changes_size() > 0)
    for (const auto& line : survey_partitions(opts, s).leaderless())
      print("the change is blocked: " + line
            + "; start the members that are down, or see 'covey accept-loss "
              "--help'\n");
  return exits::done;
}

} // namespace covey::client
