// Options of the commands that change members, and of the slots that move then.

#include "covey/client/command/option_groups.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/cluster/rebalancing/copy_pace.hpp"

namespace covey::client {

namespace {

void add_dry_run(CLI::App& cmd, options& out) {
  cmd
    .add_flag_function(
      "--dry-run",
      [&out](int64_t) {
        out.member_change.set_dry_run(true);
      },
      "Show the plan and the amount of data to move; change nothing")
    ->option_text(" ");
}

void add_no_wait(CLI::App& cmd, options& out) {
  cmd.add_flag("--no-wait", out.no_wait,
               "Exit once the change is committed, before rebalancing ends");
}

/// One or several members, or none.
CLI::Option& add_names(CLI::App& cmd, options& out, const char* help) {
  return *cmd
            .add_option_function<std::vector<std::string>>(
              "NAME",
              [&out](const std::vector<std::string>& names) {
                out.member_change.set_member(names.front());
                for (size_t i = 1; i < names.size(); ++i)
                  out.member_change.add_others(names[i]);
              },
              help)
            ->option_text(" ");
}

/// A command that takes one or several members.
CLI::App& add_member_change(CLI::App& app, options& out, const char* name,
                            const char* help, const std::string& details) {
  auto& cmd = add_command(app, name, help, details.c_str());
  add_names(cmd, out, "Member names or IDs, as shown by 'covey members'")
    .required();
  add_dry_run(cmd, out);
  return cmd;
}

void choose_verb(options& out, wire::MemberRequest::Verb for_one,
                 wire::MemberRequest::Verb for_several) {
  out.member_change.set_verb(out.member_change.others().empty() ? for_one
                                                                : for_several);
}

void add_decommission(CLI::App& app, options& out, const std::string& waits) {
  auto& cmd = add_member_change(
    app, out, "decommission",
    "Move the slots of running members to the others and remove them",
    "Several members leave as one change, so each record moves only once.\n"
    "The nodes exit afterwards, or stay idle if they were started with --join "
    "or\n"
    "--certs. Their IDs cannot be reused.\n"
      + waits
      + "  covey decommission n4 --dry-run\n  covey decommission n4 n5 n6");
  add_no_wait(cmd, out);
  cmd.callback([&out] {
    choose_verb(out, wire::MemberRequest::LEAVE,
                wire::MemberRequest::LEAVE_SEVERAL);
  });
}

void add_weight(CLI::App& app, options& out, const std::string& waits) {
  auto& cmd = add_command(
    app, "weight", "Give a member a larger or smaller share of the slots",
    ("A member with weight 2 gets about twice as many slots as one with weight "
     "1.\n"
     + waits + "  covey weight n4 2 --dry-run\n  covey weight n4 2")
      .c_str());
  cmd
    .add_option("NAME", *out.member_change.mutable_member(),
                "Member name or ID, as shown by 'covey members'")
    ->required()
    ->option_text(" ");
  add_dry_run(cmd, out);
  // CLI11 fills plain numbers only.
  cmd
    .add_option_function<uint32_t>(
      "W",
      [&out](uint32_t w) {
        out.member_change.set_weight(w);
      },
      "New weight, from 1 to 64")
    ->check(CLI::Range(1u, 64u))
    ->required()
    ->option_text(" ");
  add_no_wait(cmd, out);
  cmd.callback([&out] {
    out.member_change.set_verb(wire::MemberRequest::WEIGHT);
  });
}

void add_joins(CLI::App& app, options& out, const std::string& waits) {
  auto& cmd = add_command(
    app, "joins", "Hold new nodes, then let them join as one change",
    ("Nodes that start within a few seconds of each other join as one change\n"
     "automatically. If they may start further apart, hold joins first.\n"
     "'start' also admits a node whose join is held because it looks like a "
     "mistake.\n"
     + waits
     + "  covey joins hold\n  covey joins start --dry-run\n  covey joins start")
      .c_str());
  cmd
    .add_option_function<std::string>(
      "ACTION",
      [&out](const std::string& action) {
        out.member_change.set_verb(action == "hold"
                                     ? wire::MemberRequest::HOLD_JOINS
                                     : wire::MemberRequest::START_JOINS);
      },
      "'hold' keeps new nodes waiting; 'start' lets them join")
    ->check(CLI::IsMember({"hold", "start"}))
    ->required()
    ->option_text(" ");
  add_dry_run(cmd, out);
  add_no_wait(cmd, out);
}

void add_remove(CLI::App& app, options& out, const std::string& waits) {
  auto& cmd = add_member_change(
    app, out, "remove", "Remove members that are permanently down",
    "The member's slots are rebuilt from the remaining "
    "replicas. To remove a running\n"
    "member, use 'covey decommission'.\n"
      + waits
      + "  covey remove n4 --dry-run\n"
        "  covey remove n4 n5\n"
        "If a majority of members is permanently lost, the "
        "cluster cannot commit changes.\n"
        "Name all lost members and add --force to continue "
        "without them. Data stored only\n"
        "on those members is lost; --dry-run shows how much.\n"
        "  covey remove n3 n4 n5 --force --dry-run\n"
        "  covey remove n3 n4 n5 --force");
  auto* force = cmd.add_flag(
    "--force", "Continue with the remaining members even without a majority");
  cmd.callback([&out, force] {
    if (force->count() > 0)
      out.member_change.set_verb(wire::MemberRequest::FORCE);
    else
      choose_verb(out, wire::MemberRequest::REMOVE,
                  wire::MemberRequest::REMOVE_SEVERAL);
  });
  add_no_wait(cmd, out);
}

void add_accept_loss(CLI::App& app, options& out) {
  auto& cmd
    = add_command(app, "accept-loss",
                  "Unblock a membership change by accepting the loss of data",
                  "A membership change waits indefinitely if it must copy "
                  "slots whose replicas\n"
                  "have all lost their disks. This command restarts those "
                  "slots empty, so that\n"
                  "they accept writes again and the change can finish. Name a "
                  "member that is down\n"
                  "only if its data is permanently lost.\n"
                  "Partitions of linearizable keyspaces that have lost their "
                  "majority continue from\n"
                  "their best remaining copy, even if no change is in "
                  "progress.\n"
                  "Exit codes: 0 success, 5 rejected (the data may still "
                  "exist, or none is missing).\n"
                  "Examples:\n"
                  "  covey accept-loss --dry-run\n"
                  "  covey accept-loss\n"
                  "  covey accept-loss n2");
  add_names(cmd, out,
            "Members that are down and whose data is permanently lost");
  add_dry_run(cmd, out);
  cmd.callback([&out] {
    out.member_change.set_verb(wire::MemberRequest::ACCEPT_LOSS);
  });
}

} // namespace

void add_member_changes(CLI::App& app, options& out) {
  const std::string waits
    = "A majority of members must agree to the change. The cluster then "
      "rebalances\n"
      "while serving requests, and the command shows progress until it "
      "finishes.\n"
      "Ctrl-C stops waiting but does not cancel the change.\n"
      "Exit codes: 0 success, 3 change cancelled or wait interrupted, 5 "
      "rejected.\n"
      "Examples:\n";
  add_decommission(app, out, waits);
  add_remove(app, out, waits);
  add_weight(app, out, waits);
  add_joins(app, out, waits);
  add_member_change(
    app, out, "cancel", "Cancel the pending change of one or more members",
    "A joining member is removed, a leaving member stays, and a weight change "
    "is\n"
    "reverted. Copies made for the change are deleted. Other members of the "
    "same\n"
    "change continue, and copy their slots again. A change cannot be "
    "cancelled\n"
    "after data loss has been accepted. For a dead member, use 'covey "
    "remove'.\n"
    "Examples:\n"
    "  covey cancel n4 n5")
    .callback([&out] {
      choose_verb(out, wire::MemberRequest::CANCEL,
                  wire::MemberRequest::CANCEL_SEVERAL);
    });
  add_accept_loss(app, out);
}

void add_moves(CLI::App& app, options& out) {
  auto& moves = add_command(
    app, "moves", "Show rebalancing progress or set the rebalancing rate",
    "By default, each member adapts its rebalancing rate to client load, "
    "between\n"
    "moves.busy-mb-per-s and moves.mb-per-s. --rate sets a fixed rate, even "
    "if\n"
    "client latency rises. It also applies to later changes, until you set "
    "'auto' or\n"
    "the node restarts.\n"
    "Exit codes: 0 success, 3 a member could not be updated.\n"
    "Examples:\n"
    "  covey moves\n"
    "  covey moves --rate 20\n"
    "  covey --node n4:7101 moves --rate 2 --only-given\n"
    "  covey moves --rate auto");
  // CLI11 fills plain numbers only.
  moves
    .add_option_function<std::string>(
      "--rate",
      [&out](const std::string& text) {
        auto number
          = text == "auto"
              ? std::optional{0u}
              : core::to_number<uint32_t>(text, 1, core::max_copy_mb_per_s);
        if (!number)
          throw CLI::ValidationError(
            "--rate", "'" + text + "' is invalid; use a number from 1 to "
                        + std::to_string(core::max_copy_mb_per_s)
                        + " or 'auto'");
        out.move_mb_per_s = *number;
      },
      "Rebalancing rate per member in MB/s;\n"
      "'auto' returns to the configured range")
    ->option_text("1..4096|auto");
  moves.add_flag("--only-given", out.only_given,
                 "Set the rate only on the nodes listed in --node");
}

} // namespace covey::client
