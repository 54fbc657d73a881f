// Options of covey upgrade.

#include "covey/client/command/option_groups.hpp"

#include <algorithm>

namespace covey::client {

void add_upgrade(CLI::App& app, options& out) {
  auto& cmd = add_command(
    app, "upgrade", "Show the cluster version, or finish an upgrade",
    "Until an upgrade is finished, nodes write only what the previous release "
    "can\n"
    "read, and you can roll back by installing that release again.\n"
    "Examples:\n"
    "  covey upgrade status\n"
    "  covey upgrade finish --dry-run\n"
    "  covey upgrade finish --wait-s 300");
  cmd.require_subcommand(0, 1);
  add_command(
    cmd, "status", "Show the cluster version and what remains to do",
    "This is the default subcommand. With --json, it prints the fields\n"
    "cluster_version, upgrade_unfinished and obstacle.");
  auto& finish = add_command(
    cmd, "finish", "Raise the cluster version; this cannot be undone",
    "Every member must be up and run the new release. "
    "It is safe to repeat the\n"
    "command.\n"
    "Exit codes: 0 the cluster has at least that version; 3 the node did not\n"
    "respond, or the outcome is unknown; 5 refused, for example because a "
    "member\n"
    "is down or not upgraded.");
  finish.callback([&out] {
    out.upgrade.finishes = true;
  });
  finish.add_flag("--dry-run", out.upgrade.is_dry_run,
                  "Check the members and list the effects, but change nothing");
  finish
    .add_option("--to", out.upgrade.release,
                "Raise the version no further than this release")
    ->option_text("VERSION")
    ->check([](const std::string& x) -> std::string {
      auto is_version = x.find_first_not_of("0123456789.") == std::string::npos
                        && std::count(x.begin(), x.end(), '.') == 2
                        && ('.' + x + '.').find("..") == std::string::npos;
      return is_version ? ""
                        : "expected a version such as " + std::string{version};
    });
  finish
    .add_option("--wait-s", out.upgrade.wait_s,
                "Maximum time to wait until all members are up and upgraded")
    ->option_text("SECONDS");
}

} // namespace covey::client
