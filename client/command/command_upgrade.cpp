// covey upgrade: shows the cluster version, and raises it.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/ask_members.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/core/cluster/ring/releases.hpp"
#include "covey/messages/status/upgrade_state.hpp"

#include <chrono>
#include <cstdio>
#include <utility>

namespace covey::client {

namespace {

std::string why_too_old(const wire::StatusReply& status) {
  return status.node()
         + " runs a release before 0.6.0: " + std::string{core::too_old_advice};
}

std::string upgrade_text(const wire::StatusReply& status) {
  const auto& x = status.upgrade();
  if (!status.has_upgrade())
    return why_too_old(status);
  if (x.cluster_version().empty())
    return "the cluster version is not set until " + status.node()
           + " has connected to all members";
  auto result = "the cluster version is " + x.cluster_version()
                + (x.level() == 0 ? " or earlier" : "");
  return x.unfinished() ? result + "\nthe upgrade is not finished: "
                            + upgrade_advice(x, '\'')
                        : result + ", and no upgrade is in progress";
}

int show_upgrade(const options& opts, client& kv) {
  auto status = kv.describe(opts.request);
  if (auto code = static_cast<errc>(status.code()); code != errc::none)
    return report(opts.command, {code, status.text()});
  const auto& x = status.upgrade();
  print((opts.json
           ? json_text({{"cluster_version", x.cluster_version()},
                        {"upgrade_unfinished", x.unfinished()},
                        {"obstacle", x.unfinished() ? x.obstacle() : ""}})
           : upgrade_text(status))
        + '\n');
  return exits::done;
}

wire::MemberReply failed_finish(errc code, const std::string& text) {
  wire::MemberReply result;
  result.set_code(static_cast<uint32_t>(code));
  result.set_text(text);
  return result;
}

/// Empty if every other member responds now. The node's own check accepts a
/// member that hangs, until the link to that member times out.
std::string find_silent_member(const options& opts,
                               const wire::StatusReply& status) {
  std::vector<node_address> addresses;
  std::vector<const wire::MemberStatus*> members;
  for (const auto& m : status.members())
    if (auto address = parse_node_address(m.address());
        address && m.name() != status.node()) {
      addresses.push_back(*address);
      members.push_back(&m);
    }
  auto replies = ask_members(addresses, opts, opts.request.timeout);
  for (size_t i = 0; i < replies.size(); ++i)
    if (replies[i].code() != 0)
      return members[i]->name() + " cannot be reached at "
             + members[i]->address() + ": " + replies[i].text()
             + " (check that member, or run this command on a member's "
               "machine)";
  return {};
}

/// One attempt. Sets `may_be_applied` if its outcome is unknown.
wire::MemberReply request_finish(const options& opts, client& kv,
                                 bool& may_be_applied) {
  auto status = kv.describe(opts.request);
  if (status.code() != 0)
    return failed_finish(static_cast<errc>(status.code()), status.text());
  if (!status.has_upgrade())
    return failed_finish(errc::change_refused, why_too_old(status));
  wire::MemberRequest request;
  request.set_verb(wire::MemberRequest::FINISH_UPGRADE);
  request.set_dry_run(true);
  request.set_release(opts.upgrade.release);
  auto reply = kv.change_members(request, opts.request);
  // Without effects to warn of, the cluster has the version already.
  if (reply.code() != 0 || reply.warnings().empty())
    return reply;
  if (auto silent = find_silent_member(opts, status); !silent.empty())
    return failed_finish(errc::change_refused, silent);
  if (opts.upgrade.is_dry_run)
    return reply;
  // No status shows a proposal that the members have accepted but not
  // committed.
  std::fputs(
    "covey: upgrade: finishing. If this command is interrupted, do not "
    "roll back, and repeat it until it succeeds.\n",
    stderr);
  request.set_dry_run(false);
  reply = kv.change_members(request, opts.request);
  auto code = static_cast<errc>(reply.code());
  if (code == errc::timed_out || code == errc::connection_lost)
    may_be_applied = true;
  return reply;
}

void print_finished(const options& opts, const wire::MemberReply& reply) {
  std::vector<std::string> effects{reply.warnings().begin(),
                                   reply.warnings().end()};
  if (opts.json) {
    print(json_text({{"change", reply.plan()},
                     {"dry_run", opts.upgrade.is_dry_run},
                     {"irreversible", effects}})
          + '\n');
    return;
  }
  auto text
    = reply.plan() + (effects.empty() ? "\n" : "\nThis cannot be undone:\n");
  for (const auto& line : effects)
    text += "- " + line + '\n';
  print(text
        + (opts.upgrade.is_dry_run ? "dry run: nothing was changed\n" : ""));
}

int finish_upgrade(const options& opts, client& kv) {
  auto may_be_applied = false;
  failure error;
  std::string reason;
  for (poll_schedule polls{std::chrono::seconds{1},
                           std::chrono::seconds{opts.upgrade.wait_s}};
       polls.next();) {
    auto reply = request_finish(opts, kv, may_be_applied);
    error = {static_cast<errc>(reply.code()), reply.text()};
    if (error.code == errc::none) {
      print_finished(opts, reply);
      return exits::done;
    }
    auto shown = std::exchange(
      reason,
      for_terminal(error.text.empty() ? to_string(error.code) : error.text));
    if (error.code == errc::permission_denied || polls.has_expired())
      break;
    if (reason != shown)
      std::fprintf(stderr, "covey: upgrade: waiting: %s.\n", reason.c_str());
  }
  if (!may_be_applied)
    return report(opts.command, error);
  std::fprintf(stderr,
               "covey: upgrade: %s. The upgrade may still be finished: do not "
               "roll back, and repeat this command until it succeeds.\n",
               reason.c_str());
  return exits::unavailable;
}

} // namespace

int run_upgrade(const options& opts, client& kv) {
  return opts.upgrade.finishes ? finish_upgrade(opts, kv)
                               : show_upgrade(opts, kv);
}

} // namespace covey::client
