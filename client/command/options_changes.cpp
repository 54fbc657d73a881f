// Options of covey changes.

#include "covey/client/command/option_groups.hpp"

namespace covey::client {

void add_changes(CLI::App& app, options& out) {
  auto& cmd = add_command(
    app, "changes", "Print or follow the changes of a linearizable keyspace",
    "Prints one JSON object for each write, delete, expiry and flush. The "
    "changes of\n"
    "a key are in order. The keyspace needs a change feed:\n"
    "  covey keyspace alter accounts --feed new\n"
    "Exit codes: 0 at the end, or when --follow is interrupted; 3 if the "
    "cluster or\n"
    "a file is unavailable; 5 if the feed no longer has the cursor's "
    "changes.\n"
    "Examples:\n"
    "  covey --keyspace accounts changes --follow --from now --prefix user:\n"
    "  covey --keyspace accounts changes --from scan --cursor-file "
    "cursor.txt");
  auto not_empty = [](const std::string& x) {
    return x.empty() ? "must not be empty" : "";
  };
  cmd
    .add_flag("--follow", out.changes.follows,
              "Wait for further changes until interrupted, also while the\n"
              "cluster is unavailable")
    ->option_text(" ");
  cmd
    .add_option("--from", out.changes.from,
                "Start with the oldest retained change (the default), with\n"
                "the next one, or with a scan of the existing keys")
    ->check(CLI::IsMember({"oldest", "now", "scan"}))
    ->option_text("oldest|now|scan");
  cmd
    .add_option("--cursor-file", out.changes.cursor_file,
                "Keep the place in this file. If it has a cursor, continue\n"
                "there and ignore --from")
    ->check(not_empty)
    ->option_text("FILE");
  auto* key = cmd.add_option("--key", out.key, "Include only this key")
                ->check(not_empty)
                ->option_text("KEY");
  cmd.add_option("--prefix", out.prefix, "Include only keys with this prefix")
    ->excludes(key)
    ->option_text("TEXT");
}

} // namespace covey::client
