// covey may-stop: whether a node can be stopped without anybody noticing.

#include "covey/client/command/commands.hpp"
#include "covey/client/command/partition_survey.hpp"
#include "covey/client/command/stop_rules.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/connection/address.hpp"
#include "covey/messages/status/change_obstacles.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <memory>
#include <thread>

namespace covey::client {

namespace {

constexpr auto look_pause = std::chrono::milliseconds{500};
/// A working follower stores a committed entry within this time.
constexpr auto catch_up_time = std::chrono::seconds{1};

/// What speaks against it, and who says so, if it is a member's view.
using objections = std::map<std::string, std::string>;

void add_reporter(std::string& reporters, const std::string& name) {
  reporters += (reporters.empty() ? "" : ", ") + name;
}

std::vector<std::string> lines_of(const objections& all) {
  std::vector<std::string> out;
  for (const auto& [what, who] : all) {
    out.push_back(what);
    if (!who.empty())
      out.back().append(" (reported by ").append(who).append(")");
  }
  return out;
}

/// What `s`, the view of one node, says of itself and the others but `name`.
void judge(const wire::StatusReply& s, const std::string& name,
           objections& out) {
  if (has_failing_storage(s))
    out[s.node() + " has storage errors; see its log"];
  for (const auto& m : s.members()) {
    if (m.name() == name || m.name() == s.node())
      continue;
    auto object = [&](const char* what) {
      add_reporter(out[m.name() + " " + what], s.node());
    };
    if (!m.up() || m.health() != 0)
      object("is not up");
    else if (m.catching_up())
      object("is catching up on missed writes");
    else if (m.disk_full())
      object("is rejecting writes because its disk is full");
    else if (m.stalled())
      object("has a stalled disk");
    else if (m.sickness() != 0)
      object("is sick");
  }
}

/// By address. They live as long as the process: ending one takes its time.
using clients = std::map<std::string, std::unique_ptr<client>>;

client& client_of(const options& opts, const std::string& address,
                  clients& all) {
  auto& result = all[address];
  if (result == nullptr) {
    settings config;
    config.nodes = {parse_node_address(address).value()};
    config.tls = opts.tls;
    config.login = opts.login;
    config.by_slot = false;
    config.retries = 0;
    result = std::make_unique<client>(std::move(config));
  }
  return *result;
}

std::vector<std::string> partition_objections(const options& opts, client& kv,
                                              const wire::StatusReply& first) {
  auto earlier = survey_partitions(opts, first);
  if (!earlier.has_lag())
    return earlier.objections_to_stopping(opts.key, earlier);
  std::this_thread::sleep_for(catch_up_time);
  auto status = kv.status(opts.request);
  return (status.code() == 0 ? survey_partitions(opts, status) : earlier)
    .objections_to_stopping(opts.key, earlier);
}

/// Asks every member itself: one node's view of the others is not theirs.
objections look(const options& opts, client& kv, const wire::StatusReply& first,
                clients& all) {
  objections out;
  if (auto code = static_cast<errc>(first.code()); code != errc::none)
    return {
      {"cannot get the member list: " + to_string(code) + ", " + first.text(),
       ""}};
  const auto& members = first.members();
  auto member
    = std::find_if(members.begin(), members.end(), [&](const auto& m) {
        return m.name() == opts.key;
      });
  if (member == members.end())
    return {{"there is no member " + opts.key, ""}};
  for (const auto& m : members) {
    if (m.name() == opts.key)
      continue;
    auto s = client_of(opts, m.address(), all).status(opts.request);
    if (static_cast<errc>(s.code()) != errc::none)
      add_reporter(out[m.name() + " is not up"], "a direct status check");
    else
      judge(s, opts.key, out);
  }
  for (const auto& line : partition_objections(opts, kv, first))
    out[line];
  for (const auto& line : replication_objections(first, *member))
    out[line];
  return out;
}

} // namespace

int run_may_stop(const options& opts, client& kv) {
  // Not ended: the process is.
  auto& all = *new clients;
  objections against;
  for (poll_schedule polls{look_pause, std::chrono::seconds{opts.for_s}};
       polls.next();) {
    auto status = kv.status(opts.request);
    // Waiting does not help against missing rights.
    if (static_cast<errc>(status.code()) == errc::permission_denied)
      return report("may-stop", {errc::permission_denied, status.text()});
    against = look(opts, kv, status, all);
    if (against.empty())
      break;
  }
  if (opts.json)
    print(json_text({{"node", opts.key},
                     {"may_stop", against.empty()},
                     {"reasons", lines_of(against)}})
          + '\n');
  else if (against.empty())
    print(
      opts.key
      + " may be stopped: all other members are up and can reach each other\n");
  for (const auto& line : lines_of(against))
    std::fprintf(stderr, "covey: may-stop: %s.\n", line.c_str());
  return against.empty() ? exits::done : exits::unavailable;
}

} // namespace covey::client
