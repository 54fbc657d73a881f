// Options of covey autoscale.

#include "covey/client/command/option_groups.hpp"

namespace covey::client {

namespace {

/// Those that are not given are 0: those of the cluster count.
void add_goals(CLI::App& cmd, core::scaling_goals& goals) {
  goals = {0, 0, 0, 0, 0, 0};
  auto share
    = [&](const char* name, double* to, const char* help, const char* usual) {
        cmd
          .add_option_function<uint32_t>(
            name,
            [to](uint32_t percent) {
              *to = percent / 100.0;
            },
            help)
          ->check(CLI::Range(1u, 95u))
          ->option_text(usual);
      };
  share("--busy", &goals.busy, "Part of the time that processors may be busy",
        "PERCENT");
  share("--disk", &goals.disk, "Part of a disk that may be full", "PERCENT");
  cmd
    .add_option_function<uint32_t>(
      "--p99-ms",
      [&goals](uint32_t ms) {
        goals.p99_us = uint64_t{ms} * 1000;
      },
      "What 99 of 100 requests may take in the nodes")
    ->check(CLI::Range(1u, 60'000u))
    ->option_text("MILLISECONDS");
  cmd.add_option("--least", goals.least_nodes, "Never have fewer nodes")
    ->check(CLI::Range(1u, 1000u))
    ->option_text("NODES");
  cmd.add_option("--most", goals.most_nodes, "Never have more nodes")
    ->check(CLI::Range(1u, 1000u))
    ->option_text("NODES");
}

} // namespace

void add_autoscale(CLI::App& app, options& out) {
  auto& cmd = add_command(
    app, "autoscale", "Say whether there are enough nodes, and who sees to it",
    "Nodes are added and retired by themselves once a member has "
    "autoscale.program in\nits configuration: docs/how-to/operating.md, "
    "\"Enough "
    "nodes?\".\n"
    "Examples:\n  covey autoscale plan --busy 50\n"
    "  covey autoscale pause");
  cmd.require_subcommand(1);
  auto add = [&](const char* name, const char* help) -> CLI::App& {
    auto& sub = *cmd.add_subcommand(name, help);
    sub.fallthrough();
    sub.callback([&out, name] {
      out.scaling.action = name;
    });
    return sub;
  };
  add_goals(add("plan",
                "What every member has to do, and what should be done by "
                "the cluster's goals, or others; changes nothing"),
            out.scaling.goals);
  add("status", "Who adds and retires nodes, what it thinks, and what it did");
  add("pause", "Have no more nodes added or retired until 'resume'");
  add("resume", "Have it go on");
  add("end", "Name nobody any more: before going back to an older version");
}

} // namespace covey::client
