// Options of covey top.

#include "covey/client/command/option_groups.hpp"
#include "covey/core/flow/top_window.hpp"

namespace covey::client {

void add_top(CLI::App& app, options& out) {
  auto& cmd = add_command(
    app, "top", "Show which users, clients, commands and keys take the time",
    "Covers the last minute of all ports of all members, and is estimated "
    "from\n"
    "samples. EXECUTION is the time for which requests have run. WAITING is "
    "the\n"
    "rest: other requests, the network and the disks. On a terminal, the view "
    "is\n"
    "refreshed until you press Ctrl-C. It needs the role monitor, and shows "
    "only\n"
    "the keys and scripts that you may read.\n"
    "Examples:\n"
    "  covey top\n"
    "  covey top --once --by scripts\n"
    "  covey top --json --by keys --sort requests");
  cmd.add_flag("--once", out.top.is_once,
               "Print once, as with --json or without a terminal");
  cmd
    .add_option("--by", out.top.groups,
                "Only users, clients, commands, scripts, tables or keys")
    ->option_text("GROUP,...")
    ->delimiter(',')
    ->check(CLI::IsMember(std::vector<std::string>(
      core::top_group_names.begin(), core::top_group_names.end())));
  cmd
    .add_option("--sort", out.top.order,
                "Rank by execution (the default), waiting or requests")
    ->option_text("FIGURE")
    ->check(CLI::IsMember({"execution", "waiting", "requests"}));
  cmd
    .add_option(
      "--limit", out.top.limit,
      "Rows per group, up to 25 (default: 10, or what fits the screen)")
    ->option_text("N")
    ->check(CLI::Range(size_t{1}, core::top_window::max_ranked_rows));
}

} // namespace covey::client
