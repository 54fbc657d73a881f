// Options of covey watch.

#include "covey/client/command/option_groups.hpp"

namespace covey::client {

void add_watch(CLI::App& app, options& out) {
  auto& watch = add_command(
    app, "watch", "Report node state changes and actor crashes as they happen",
    "Prints the state of every node, then one line per event:\n"
    "  node_up          first connection, or reconnection to the same process\n"
    "  node_restarted   reconnected to a new process (its run number changed)\n"
    "  node_silent      connected but not responding: frozen or very busy\n"
    "  node_answers     a silent node is responding again\n"
    "  node_down        the process exited or is unreachable from this "
    "machine\n"
    "  child_restarted  an actor in the node crashed and was restarted\n"
    "  child_crashed    an actor crashed and caused the node to exit\n"
    "  data_centre_down all members of a data centre are down\n"
    "  data_centre_up   a member of that data centre is reachable again\n"
    "Unreachable nodes are retried indefinitely.\n"
    "Exit codes: 0 when interrupted, after --for-s, or with --once if all "
    "nodes are up;\n"
    "3 if writing to stdout fails, or with --once if any node is not up.\n"
    "Examples:\n"
    "  covey watch\n"
    "  covey --json watch --for-s 3600 > events.jsonl\n"
    "  covey watch --once   # for scripts: is every node up?");
  auto* once
    = watch
        .add_flag("--once", out.watch_once,
                  "Print the state of every node and exit; waits up to\n"
                  "--timeout-ms for all states to be known")
        ->option_text(" ");
  watch.add_flag("--only-given", out.only_given,
                 "Watch only the nodes listed in --node");
  watch.add_option("--for-s", out.for_s, "Exit after this many seconds")
    ->check(CLI::Range(1u, 31'536'000u))
    ->excludes(once)
    ->option_text("SECONDS");
  watch
    .add_option("--silence-ms", out.silence_ms,
                "Report a node as silent after this long without a response")
    ->check(CLI::Range(100u, 2000u))
    ->option_text("100..2000 (default 1500)");
}

} // namespace covey::client
