#include "covey/client/command/options.hpp"

#include "covey/client/command/base64.hpp"
#include "covey/client/command/option_groups.hpp"
#include "covey/core/ring/epoch.hpp"

#include <CLI/CLI.hpp>
#include <iostream>

namespace covey::client {

namespace {

constexpr const char* description
  = "covey talks to a cluster of coveyd: put and get keys, import and export,\n"
    "look at the members and at the ring, and watch the nodes.";

constexpr const char* footer = R"(
Consistency levels: ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM,
EACH_QUORUM, or a number of replicas from 1 to 16. None: what the keyspace says.

A key or a value that starts with '-' goes after '--'.

Exit codes:
  0  done
  1  not found
  2  usage
  3  unavailable, timed out, overloaded, or not all that was asked for
  4  the key has siblings
  5  rejected: too large, unknown keyspace, bad value

Examples:
  covey --node n1:7101,n2:7101 set greeting hello
  covey get greeting
  covey put picture - < picture.png
  covey get cart --json               # siblings: one line each, exit code 4
  covey put cart merged --context TOKEN
  covey import records.jsonl --ack-log acked.log
  covey export > records.jsonl
  covey backup /backups/covey         # the second time: what has changed
  covey restore /backups/covey
  covey keys --prefix user: --limit 100
  covey status
  covey members
  covey ring greeting
  covey keyspace add photos --replication 3
  covey decommission n4 --dry-run     # how much would move
  covey moves --rate 20               # copy slots at 20 MB/s
  covey may-stop n2 --wait-s 300      # before the next node is upgraded
  covey watch                         # until interrupted
'covey help COMMAND' tells the options of a command.)";

// What CLI11 fills, before it is checked.
struct raw_options {
  raw_cluster_options cluster;
  std::optional<std::string> context;
  std::string slots;
  uint64_t ttl_s = 0;
  raw_keyspace_options keyspace;
  bool key64 = false;
  bool strict = false;
  bool sloppy = false;
};

constexpr uint64_t max_ttl_s = 100ull * 366 * 24 * 3600;

void add_ttl(CLI::App& cmd, raw_options& raw) {
  take_time(*cmd.add_option(
              "--ttl-s", raw.ttl_s,
              "Expire the value after so long, in seconds or as 90s, 15m, "
              "12h,\n7d; 0, the default: as the keyspace says"),
            max_ttl_s);
}

void add_prefix(CLI::App& cmd, options& out) {
  cmd.add_option("--prefix", out.prefix, "Only keys that begin with this")
    ->option_text("TEXT");
}

void add_global_options(CLI::App& app, options& out, raw_options& raw) {
  add_cluster_options(app, out, raw.cluster,
                      "Nodes to begin with, tried in this order; import, "
                      "export\nand watch find the others",
                      "'covey status' lists them");
  app.add_flag("--json", out.json, "Write JSON, for programs");
  app.set_help_flag("-h,--help", "Print this and exit");
  app.set_version_flag("--version", core::version_line("covey"),
                       "Print the version and exit");
  app.footer(footer);
}

void add_key(CLI::App& cmd, options& out, raw_options& raw, bool required) {
  cmd.add_option("KEY", out.key, "The key")
    ->required(required)
    ->option_text(" ");
  cmd.add_flag("--key64", raw.key64,
               "KEY is base64, for keys that are not text");
}

void add_quorum(CLI::App& cmd, raw_options& raw) {
  auto* strict = cmd.add_flag("--strict", raw.strict,
                              "Count homes only, whatever the keyspace says");
  cmd
    .add_flag("--sloppy", raw.sloppy,
              "Count fallbacks too, which keep the write for a home that\n"
              "cannot take it")
    ->excludes(strict);
}

void add_context(CLI::App& cmd, raw_options& raw) {
  cmd
    .add_option("--context", raw.context,
                "What 'get --json' printed: the write replaces what that get "
                "saw,\nand becomes a sibling of everything else")
    ->option_text("TOKEN");
}

void add_repair(CLI::App& app, raw_options& raw) {
  auto& repair = add_command(
    app, "repair", "Make the replicas of a node and its peers equal, now",
    "Nodes compare their replicas by themselves, again and again; this does it "
    "at\nonce, between the node asked and every other that has slots of its "
    "own. Ends with\nthis command. With --json the last line counts slots once "
    "for each peer.\nExit codes: 0 all was compared, 3 something could not "
    "be.\nExamples:\n  covey --node n3:7101 repair\n"
    "  covey repair --slot 0-1023 --json");
  repair
    .add_option("--slot", raw.slots, "Only these slots; A alone is one slot")
    ->option_text("A-B");
}

void add_commands(CLI::App& app, options& out, raw_options& raw) {
  auto& put = add_command(app, "put", "Write a key",
                          "Examples:\n  covey put greeting hello\n"
                          "  covey put greeting - < file   # bytes of stdin\n"
                          "  covey put greeting hi --context TOKEN --ttl-s 60");
  add_key(put, out, raw, true);
  put.add_option("VALUE", out.value, "The value; '-' reads it from stdin")
    ->required()
    ->option_text(" ");
  add_context(put, raw);
  add_quorum(put, raw);
  add_ttl(put, raw);
  auto* absent = put.add_flag("--if-absent", out.if_absent,
                              "Only if the key has no value; else exit code 1");
  put
    .add_option("--if-equal", out.if_equal,
                "Only if the key has this value; else exit code 1")
    ->excludes(absent)
    ->option_text("VALUE");
  auto& increment = add_command(
    app, "increment", "Add to the number that a key has, and print it",
    "Each increment counts once, also while nodes fail. Two callers may then "
    "be told\nthe same number: when a node fails while it is asked.\n"
    "Examples:\n  covey increment visits\n  covey increment stock -- -3");
  add_key(increment, out, raw, true);
  increment.add_option("BY", out.by, "How much; 1 unless given")
    ->option_text(" ");
  auto& set = add_command(
    app, "set", "Write a key, in the place of all values that it has",
    "Reads the key first. A value that somebody else writes at the same moment "
    "stays\nbeside this one, until the next 'set' or merge.\n"
    "Examples:\n  covey set greeting hello\n"
    "  covey set session - --ttl-s 12h < file");
  add_key(set, out, raw, true);
  set.add_option("VALUE", out.value, "The value; '-' reads it from stdin")
    ->required()
    ->option_text(" ");
  add_quorum(set, raw);
  add_ttl(set, raw);
  auto& get = add_command(app, "get", "Write the value of a key to stdout",
                          "Examples:\n  covey get greeting\n"
                          "  covey get cart --json   # with its context");
  add_key(get, out, raw, true);
  auto& remove = add_command(
    app, "delete", "Delete what a key has now",
    "Without --context the key is read first: values "
    "written meanwhile stay.\nExamples:\n  covey delete greeting\n"
    "  covey delete greeting --context TOKEN");
  add_key(remove, out, raw, true);
  remove.add_option("MORE", out.more_keys, "More keys")->option_text("...");
  add_context(remove, raw);
  add_quorum(remove, raw);
  auto& import = add_command(
    app, "import", "Put every line of a file of JSON lines",
    "A line is {\"key\":\"...\",\"value\":\"...\"}; key64 and value64 hold "
    "bytes\n"
    "that are not text, in base64, and expires_at_ms milliseconds since 1970.\n"
    "Lines of one key take effect in their order. JSON arrays, gzip and UTF-16 "
    "are\nread, too.\n"
    "Examples:\n  covey import records.jsonl\n"
    "  covey import records.jsonl --ack-log acked.log --skip-acked acked.log");
  import.add_option("FILE", out.file, "The file; '-' is stdin")
    ->required()
    ->option_text(" ");
  import
    .add_option("--in-flight", out.in_flight,
                "Writes that may be on their way at once")
    ->check(CLI::Range(1u, 10'000u))
    ->option_text("1..10000 (default 512)");
  import
    .add_option("--ack-log", out.ack_log,
                "Append a line for each acknowledged write to this file: its "
                "key in\nbase64. FILE.marks gets a hash of each record")
    ->option_text("FILE");
  import
    .add_option("--skip-acked", out.skip_acked,
                "Skip what this file, which --ack-log wrote, says is written,\n"
                "and what the interrupted import wrote without hearing of it.\n"
                "It may be that of --ack-log, also before there is one")
    ->option_text("FILE");
  import
    .add_option("--rejects", out.rejects,
                "Write the records that were not taken to this file, which can "
                "be\nmended and imported")
    ->option_text("FILE");
  add_quorum(import, raw);
  import.add_flag(
    "--overwrite", out.overwrite,
    "Replace the values that keys have (reads them first); without\n"
    "it a record becomes their sibling");
  auto& dump = add_command(
    app, "export", "Write every key of the keyspace to stdout as JSON lines",
    "Example:\n  covey --keyspace users export > users.jsonl");
  add_prefix(dump, out);
  auto& keys
    = add_command(app, "keys", "Write the keys of the keyspace to stdout",
                  "One a line, in no order that people know.\n"
                  "Example:\n  covey keys --prefix user: --limit 100");
  add_prefix(keys, out);
  keys.add_option("--limit", out.limit, "No more than so many")
    ->option_text("N");
  auto& count = add_command(app, "count", "Count the keys of the keyspace",
                            "Reads all of them.\nExample:\n"
                            "  covey --keyspace users count");
  add_prefix(count, out);
  add_command(app, "status", "Show members, keyspaces and statistics",
              "Where members are in several data centres, all of them are "
              "asked, for 2 s at\nmost, how far one is behind another: hints "
              "that wait, each for one key that one\nmember misses.\n"
              "Example:\n  covey --node n2:7101 status");
  add_command(
    app, "members", "Show who is up, and how far changes of members are",
    "FOR tells since when, ACCORDING TO who does not hear the member: "
    "one is\nenough for 'suspect', two of those who watch it for "
    "'down'. HEARTBEAT is the\nage of its newest one that the node "
    "knows.\nExamples:\n  covey members\n"
    "  covey --node n2:7101 members --json   # as n2 sees them");
  auto& ring
    = add_command(app, "ring", "Show who owns how much, or where a key lies",
                  "Examples:\n  covey ring\n  covey ring greeting");
  add_key(ring, out, raw, false);
  add_member_changes(app, out);
  add_keyspace_command(app, out, raw.keyspace);
  auto& may_stop = add_command(
    app, "may-stop", "Say whether a node can be stopped now, as for an upgrade",
    "Asks every other member: all have to be up, see each other, and have been "
    "given\nwhat they missed. Exit codes: 0 it can, 3 not yet, and stderr says "
    "why.\nExample:\n  covey may-stop n2 --wait-s 300 && ssh n2 systemctl "
    "restart covey");
  may_stop.add_option("NAME", out.key, "The member")
    ->required()
    ->option_text(" ");
  may_stop
    .add_option("--wait-s", out.for_s, "Wait until it can, at most so long")
    ->option_text("SECONDS");
  add_repair(app, raw);
  add_moves(app, out);
  add_backups(app, out);
  add_command(app, "clients", "Show who asks a node for how much",
              "Those with the most requests first, since they connected.\n"
              "Example:\n  covey --node n2:7101 clients");
  add_watch(app, out);
  add_autoscale(app, out);
}

void check_slots(options& out, const std::string& text) {
  if (text.empty())
    return;
  auto dash = text.find('-');
  auto number = [](const std::string& digits) {
    auto sound = !digits.empty() && digits.size() <= 5
                 && digits.find_first_not_of("0123456789") == std::string::npos;
    return sound ? std::stoul(digits) : core::slot_count;
  };
  auto first = number(text.substr(0, dash));
  auto last = dash == std::string::npos ? first : number(text.substr(dash + 1));
  if (first > last || last >= core::slot_count)
    throw CLI::ValidationError("--slot",
                               "give a slot from 0 to 16383, or two with a "
                               "dash: 0-1023");
  out.first_slot = static_cast<uint16_t>(first);
  out.last_slot = static_cast<uint16_t>(last);
}

// Translates what CLI11 filled; throws CLI::ValidationError.
void check(options& out, const raw_options& raw) {
  check_cluster_options(out, raw.cluster);
  out.request.time_to_live = std::chrono::seconds{raw.ttl_s};
  if (raw.strict)
    out.request.quorum = core::quorum_kind::strict;
  else if (raw.sloppy)
    out.request.quorum = core::quorum_kind::sloppy;
  if (raw.context) {
    auto context = base64_decode(*raw.context);
    if (!context || context->empty())
      throw CLI::ValidationError(
        "--context",
        raw.context->empty()
          ? "is empty: the get before it has failed, or found nothing"
          : "not base64; give what 'get --json' "
            "printed");
    out.request.context = std::move(*context);
  }
  if (raw.key64) {
    auto key = base64_decode(out.key);
    if (!key)
      throw CLI::ValidationError("--key64", "KEY is not base64");
    out.key = std::move(*key);
  }
  check_keyspace(out, raw.keyspace);
  check_slots(out, raw.slots);
  out.value_from_stdin
    = (out.command == "put" || out.command == "set") && out.value == "-";
  if (!out.more_keys.empty() && (raw.key64 || raw.context))
    throw CLI::ValidationError(
      "KEY", "--key64 and --context are for one key at a time");
}

} // namespace

CLI::App& add_command(CLI::App& app, const char* name, const char* help,
                      const char* examples) {
  auto& cmd = *app.add_subcommand(name, help);
  cmd.fallthrough();
  cmd.footer(std::string{"\n"} + examples
             + "\nWith every command: --node HOST:PORT,... --keyspace NAME "
               "--consistency LEVEL\n--timeout-ms N --json; 'covey --help' "
               "explains them, the levels and the exit codes.");
  return cmd;
}

std::variant<options, int> parse_options(int argc, const char* const* argv) {
  options result;
  raw_options raw;
  CLI::App app{description, "covey"};
  app.require_subcommand(1);
  app.get_formatter()->column_width(32);
  add_global_options(app, result, raw);
  add_commands(app, result, raw);
  read_decimals(app);
  try {
    auto words = as_options(argc, argv);
    argc = static_cast<int>(words.size());
    if (auto wrong = unknown_command(app, words); !wrong.empty())
      throw CLI::ParseError(wrong, CLI::ExitCodes::ExtrasError);
    app.parse(argc, words.data());
    result.command = app.get_subcommands().front()->get_name();
    result.keyspace_given = app.get_option("--keyspace")->count() > 0;
    check(result, raw);
  } catch (const CLI::Success& request) {
    app.exit(request, std::cout, std::cerr);
    return 0;
  } catch (const CLI::ParseError& wrong) {
    std::cerr << "covey: usage: " << wrong.what()
              << ". Run 'covey --help' for how to use it.\n";
    return 2;
  }
  return result;
}

} // namespace covey::client
