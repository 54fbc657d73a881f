// covey upgrade: shows the cluster version, and raises it.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/messages/status/upgrade_state.hpp"

#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>

namespace covey::client {

namespace {

std::string upgrade_text(const wire::StatusReply& status) {
  auto x = upgrade_of(status);
  if (x.cluster_version().empty())
    return "the cluster version is not set until " + status.node()
           + " has connected to all members";
  auto result = "the cluster version is " + x.cluster_version();
  return x.unfinished() ? result + "\nthe upgrade is not finished: "
                            + upgrade_advice(x, '\'')
                        : result + ", and no upgrade is in progress";
}

int show_upgrade(const options& opts, client& kv) {
  auto status = kv.describe(opts.request);
  if (auto code = static_cast<errc>(status.code()); code != errc::none)
    return report(opts.command, {code, status.text()});
  auto x = upgrade_of(status);
  print((opts.json ? json_text({{"cluster_version", x.cluster_version()},
                                {"upgrade_unfinished", x.unfinished()},
                                {"obstacle", x.obstacle()}})
                   : upgrade_text(status))
        + '\n');
  return exits::done;
}

/// One attempt. Sets `may_be_applied` if its outcome is unknown.
wire::MemberReply request_finish(const options& opts, client& kv,
                                 bool& may_be_applied) {
  wire::MemberReply reply;
  // An older node would take the request for a malformed change of the members.
  if (auto status = kv.describe(opts.request); !status.has_upgrade()) {
    auto is_older = status.code() == 0;
    reply.set_code(is_older ? static_cast<uint32_t>(errc::change_refused)
                            : status.code());
    reply.set_text(is_older ? upgrade_of(status).obstacle() : status.text());
    return reply;
  }
  wire::MemberRequest request;
  request.set_verb(wire::MemberRequest::FINISH_UPGRADE);
  request.set_dry_run(opts.upgrade.is_dry_run);
  request.set_release(opts.upgrade.release);
  reply = kv.change_members(request, opts.request);
  auto code = static_cast<errc>(reply.code());
  if (!request.dry_run()
      && (code == errc::timed_out || code == errc::connection_lost))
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
  auto deadline = std::chrono::steady_clock::now()
                  + std::chrono::seconds{opts.upgrade.wait_s};
  auto may_be_applied = false;
  std::string shown;
  for (;; std::this_thread::sleep_for(std::chrono::seconds{1})) {
    auto reply = request_finish(opts, kv, may_be_applied);
    auto code = static_cast<errc>(reply.code());
    if (code == errc::none) {
      print_finished(opts, reply);
      return exits::done;
    }
    auto reason
      = for_terminal(reply.text().empty() ? to_string(code) : reply.text());
    if (code != errc::permission_denied
        && std::chrono::steady_clock::now() < deadline) {
      if (std::exchange(shown, reason) != reason)
        std::fprintf(stderr, "covey: upgrade: waiting: %s.\n", reason.c_str());
      continue;
    }
    if (!may_be_applied)
      return report(opts.command, {code, reply.text()});
    std::fprintf(
      stderr,
      "covey: upgrade: %s. The upgrade may still be finished: do not "
      "roll back, and repeat this command until it succeeds.\n",
      reason.c_str());
    return exits::unavailable;
  }
}

} // namespace

int run_upgrade(const options& opts, client& kv) {
  return opts.upgrade.finishes ? finish_upgrade(opts, kv)
                               : show_upgrade(opts, kv);
}

} // namespace covey::client
