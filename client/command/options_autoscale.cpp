// Options of covey autoscale and covey balance.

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
  share("--busy", &goals.busy, "Target maximum CPU utilisation", "PERCENT");
  share("--disk", &goals.disk, "Target maximum disk usage", "PERCENT");
  cmd
    .add_option_function<uint32_t>(
      "--p99-ms",
      [&goals](uint32_t ms) {
        goals.p99_us = uint64_t{ms} * 1000;
      },
      "Target p99 request latency, measured on the nodes")
    ->check(CLI::Range(1u, 60'000u))
    ->option_text("MILLISECONDS");
  cmd.add_option("--least", goals.least_nodes, "Minimum number of nodes")
    ->check(CLI::Range(1u, 1000u))
    ->option_text("NODES");
  cmd.add_option("--most", goals.most_nodes, "Maximum number of nodes")
    ->check(CLI::Range(1u, 1000u))
    ->option_text("NODES");
}

} // namespace

void add_autoscale(CLI::App& app, options& out) {
  auto& cmd = add_command(app, "autoscale",
                          "Show scaling advice and control the autoscaler",
                          "Nodes are added and retired automatically once "
                          "autoscale.program is set on at\n"
                          "least one member. See docs/how-to/autoscale.md.\n"
                          "Examples:\n"
                          "  covey autoscale plan --busy 50\n"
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
  add_goals(
    add("plan",
        "Show each member's load and scaling advice without applying it"),
    out.scaling.goals);
  add("status",
      "Show the autoscaler's leader, current state and recent actions");
  add("pause", "Stop adding and retiring nodes until 'resume'");
  add("resume", "Resume autoscaling after 'pause'");
  add("end", "Clear the autoscaler's leader before a downgrade");
}

void add_balance(CLI::App& app, options& out) {
  auto& cmd = add_command(
    app, "balance", "Show the load of each partition, and the next moves",
    "The leaders and replicas of linearizable keyspaces move automatically. "
    "CPU is\n"
    "the time that a leader spends on requests, as a share of one worker.\n"
    "Examples:\n"
    "  covey balance\n"
    "  covey balance pause");
  cmd.require_subcommand(0, 1);
  auto add = [&](const char* name, const char* help) {
    cmd.add_subcommand(name, help)->fallthrough()->callback([&out, name] {
      out.verb = name;
    });
  };
  add("pause", "Begin no moves until 'resume'");
  add("resume", "Resume balancing after 'pause'");
  // The empty group hides it from the help.
  cmd.add_subcommand("end")->group("")->fallthrough()->callback([] {
    throw CLI::ValidationError("'covey balance end' was removed; use 'covey "
                               "balance pause' to stop the moves");
  });
}

} // namespace covey::client
