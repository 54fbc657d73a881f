// Options of the commands that change members, and of the slots that move then.

#include "covey/client/command/option_groups.hpp"
#include "covey/core/changes/copy_pace.hpp"

#include <charconv>

namespace covey::client {

namespace {

std::optional<uint32_t> parse_rate(const std::string& text) {
  uint32_t result = 0;
  const auto* end = text.data() + text.size();
  auto [at, error] = std::from_chars(text.data(), end, result);
  if (error != std::errc{} || at != end || result == 0
      || result > core::max_copy_mb_per_s)
    return std::nullopt;
  return result;
}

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

CLI::App& add_member_change(CLI::App& app, options& out, const char* name,
                            wire::MemberRequest::Verb verb, const char* help,
                            const std::string& details) {
  auto& cmd = add_command(app, name, help, details.c_str());
  cmd
    .add_option("NAME", *out.member_change.mutable_member(),
                "Member name or ID, as shown by 'covey members'")
    ->required()
    ->option_text(" ");
  add_dry_run(cmd, out);
  cmd.callback([&out, verb] {
    out.member_change.set_verb(verb);
  });
  return cmd;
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

CLI::App& add_remove(CLI::App& app, options& out, const std::string& waits) {
  auto& cmd
    = add_command(app, "remove", "Remove a member that is permanently down",
                  ("The member's slots are rebuilt from the remaining "
                   "replicas. To remove a running\n"
                   "member, use 'covey decommission'.\n"
                   + waits
                   + "  covey remove n4 --dry-run\n"
                     "  covey remove n4\n"
                     "If a majority of members is permanently lost, the "
                     "cluster cannot commit changes.\n"
                     "Name all lost members and add --force to continue "
                     "without them. Data stored only\n"
                     "on those members is lost; --dry-run shows how much.\n"
                     "  covey remove n3 n4 n5 --force --dry-run\n"
                     "  covey remove n3 n4 n5 --force")
                    .c_str());
  add_names(cmd, out, "Member name or ID, as shown by 'covey members'")
    .required();
  add_dry_run(cmd, out);
  auto* force = cmd.add_flag(
    "--force", "Continue with the remaining members even without a majority");
  cmd.callback([&out, force] {
    auto forced = force->count() > 0;
    if (!forced && out.member_change.others_size() > 0)
      throw CLI::ValidationError(
        "NAME", "remove one member at a time; if a majority is permanently "
                "lost, use --force to remove several at once");
    out.member_change.set_verb(forced ? wire::MemberRequest::FORCE
                                      : wire::MemberRequest::REMOVE);
  });
  return cmd;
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
  using verb = wire::MemberRequest;
  const std::string waits
    = "A majority of members must agree to the change. The cluster then "
      "rebalances\n"
      "while serving requests, and the command shows progress until it "
      "finishes.\n"
      "Ctrl-C stops waiting but does not cancel the change.\n"
      "Exit codes: 0 success, 3 change cancelled or wait interrupted, 5 "
      "rejected.\n"
      "Examples:\n";
  auto add_no_wait = [&](CLI::App& cmd) {
    cmd.add_flag("--no-wait", out.no_wait,
                 "Exit once the change is committed, before rebalancing ends");
  };
  add_no_wait(add_member_change(
    app, out, "decommission", verb::LEAVE,
    "Move a running member's slots to other members and remove it",
    "The node exits automatically afterwards. Its ID cannot be reused.\n"
      + waits + "  covey decommission n4 --dry-run\n  covey decommission n4"));
  add_no_wait(add_remove(app, out, waits));
  auto& weight = add_member_change(
    app, out, "weight", verb::WEIGHT,
    "Give a member a larger or smaller share of the slots",
    "A member with weight 2 gets about twice as many slots as one with weight "
    "1.\n"
      + waits + "  covey weight n4 2 --dry-run\n  covey weight n4 2");
  // CLI11 fills plain numbers only.
  weight
    .add_option_function<uint32_t>(
      "W",
      [&out](uint32_t w) {
        out.member_change.set_weight(w);
      },
      "New weight, from 1 to 64")
    ->check(CLI::Range(1u, 64u))
    ->required()
    ->option_text(" ");
  add_no_wait(weight);
  add_member_change(app, out, "cancel", verb::CANCEL,
                    "Cancel a pending membership change",
                    "A joining member is removed, a leaving member stays, and "
                    "a weight change is\n"
                    "reverted. Copies made for the change are deleted. A "
                    "change cannot be cancelled\n"
                    "after data loss has been accepted. For a dead member, use "
                    "'covey remove'.\n"
                    "Examples:\n"
                    "  covey cancel n4");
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
        auto number = text == "auto" ? std::optional{0u} : parse_rate(text);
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
