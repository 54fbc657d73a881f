#include "covey/client/command/options.hpp"

#include "covey/client/command/option_groups.hpp"
#include "covey/core/base/base64.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

#include <CLI/CLI.hpp>
#include <iostream>

namespace covey::client {

namespace {

constexpr const char* program_description
  = "covey manages a covey cluster from the command line: read and write keys, "
    "import\n"
    "and export data, take backups, change membership and monitor nodes.";

constexpr const char* footer = R"(
Consistency levels: ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM,
EACH_QUORUM, or a number of replicas from 1 to 16. The keyspace sets the default.

Put '--' before a key or value that starts with '-'.

Exit codes:
  0  success
  1  not found, or a condition does not hold
  2  usage error
  3  unavailable, timed out, overloaded, or only partly completed
  4  the key has siblings
  5  rejected: too large, unknown keyspace, bad value, permission denied
  6  apply --check or copy-table --verify found differences

Examples:
  covey --certs certs status
  covey --certs certs apply cluster.conf
  covey settings set log.level=debug
  covey may-stop n2 --wait-s 300      # wait until n2 is safe to stop
  covey backup /backups/covey         # incremental after the first run
  covey --node n1:7101,n2:7101 set greeting hello
  covey get greeting
Run 'covey help COMMAND' for the options of a command.)";

// What CLI11 fills, before it is checked.
struct raw_options {
  raw_cluster_options cluster;
  std::optional<std::string> context;
  std::optional<std::string> if_version;
  std::string slots;
  uint64_t ttl_s = 0;
  bool key64 = false;
  bool strict = false;
  bool sloppy = false;
};

void add_ttl(CLI::App& cmd, raw_options& raw) {
  take_time(
    *cmd.add_option("--ttl-s", raw.ttl_s,
                    "Time to live, in seconds or as 90s, 15m, 12h or 7d;\n"
                    "0 (the default) uses the keyspace's TTL"),
    max_ttl_s);
}

void add_prefix(CLI::App& cmd, options& out) {
  cmd.add_option("--prefix", out.prefix, "Include only keys with this prefix")
    ->option_text("TEXT");
}

void add_range_and_limit(CLI::App& cmd, options& out) {
  auto range = [&out]() -> key_range& {
    return out.range ? *out.range : out.range.emplace();
  };
  cmd
    .add_option_function<std::string>(
      "--from",
      [range](const std::string& key) {
        range().start = key;
      },
      "Include only this key and greater ones")
    ->option_text("KEY");
  cmd
    .add_option_function<std::string>(
      "--to",
      [range](const std::string& key) {
        if (key.empty())
          throw CLI::ValidationError("--to", "must not be empty");
        range().end = key;
      },
      "Include only keys less than this one")
    ->option_text("KEY");
  cmd
    .add_flag_function(
      "--reverse",
      [range](int64_t count) {
        range().reverse = count > 0;
      },
      "Begin with the greatest key")
    ->option_text(" ");
  cmd.add_option("--limit", out.limit, "Maximum number of keys")
    ->option_text("N");
}

void add_global_options(CLI::App& app, options& out, raw_options& raw) {
  add_cluster_options(app, out, raw.cluster,
                      "Seed nodes, tried in order; import, export and watch\n"
                      "discover the other nodes",
                      "Keyspace to use; 'covey status' lists the keyspaces");
  app
    .add_option("--client-name", out.client_name,
                "Name that 'covey clients' shows for this command")
    ->envname("COVEY_CLIENT_NAME")
    ->option_text("NAME (or COVEY_CLIENT_NAME)");
  app.add_flag("--json", out.json, "Print machine-readable JSON");
  app.set_help_flag("-h,--help", "Print this help and exit");
  app.set_version_flag("--version", core::version_line("covey"),
                       "Print the version and exit");
  app.footer(footer);
}

void add_key(CLI::App& cmd, options& out, raw_options& raw, bool required) {
  cmd.add_option("KEY", out.key, "The key")
    ->required(required)
    ->option_text(" ");
  cmd.add_flag("--key64", raw.key64, "Decode KEY from base64, for binary keys");
}

void add_quorum(CLI::App& cmd, raw_options& raw) {
  auto* strict
    = cmd.add_flag("--strict", raw.strict,
                   "Use a strict quorum: count only the key's replicas,\n"
                   "regardless of the keyspace setting");
  cmd
    .add_flag("--sloppy", raw.sloppy,
              "Use a sloppy quorum: also count fallback nodes, which store\n"
              "the write for an unavailable replica")
    ->excludes(strict);
}

void add_context(CLI::App& cmd, raw_options& raw) {
  cmd
    .add_option(
      "--context", raw.context,
      "Context from 'get --json'. The write replaces the values that\n"
      "the get returned; concurrent values remain as siblings")
    ->option_text("TOKEN");
}

CLI::Option* add_if_version(CLI::App& cmd, raw_options& raw) {
  return cmd
    .add_option("--if-version", raw.if_version,
                "Only if the key has this version, as printed with --json;\n"
                "otherwise exit with 1. Version 0 means that the key has\n"
                "no value. Requires a linearizable keyspace")
    ->excludes("--context")
    ->option_text("VERSION");
}

key_option_adders adders_for(options& out, raw_options& raw) {
  auto bound = [&raw](auto add) {
    return [&raw, add](CLI::App& cmd) {
      add(cmd, raw);
    };
  };
  auto add_required_key = [&out, &raw](CLI::App& cmd) {
    add_key(cmd, out, raw, true);
  };
  return {add_required_key, bound(add_quorum), bound(add_ttl),
          bound(add_context)};
}

void add_transact(CLI::App& app, options& out) {
  auto& transact = add_command(
    app, "transact", "Run a transaction in a linearizable keyspace",
    R"(Reads a JSON object with "conditions" and "steps", and prints the result as JSON.
If all conditions hold, the steps run in order as one atomic operation.
Otherwise only the gets run, and the exit code is 1.
Conditions:
  {"key": "k", "exists": true}       or false
  {"key": "k", "version": "2.17"}    "0" if the key must not exist
  {"key": "k", "value": "text"}
Steps:
  {"op": "get", "key": "k"}
  {"op": "put", "key": "k", "value": "text", "ttl_ms": 60000}
  {"op": "delete", "key": "k"}
  {"op": "increment", "key": "k", "by": -5}
"ttl_ms" and "by" are optional. Use key64 and value64 for base64-encoded data.
Example:
  echo '{"conditions": [{"key": "alice", "value": "100"}],
         "steps": [{"op": "increment", "key": "alice", "by": -30},
                   {"op": "increment", "key": "bob", "by": 30}]}' |
    covey --keyspace accounts transact -)");
  transact.add_option("FILE", out.file, "Input file; '-' reads stdin")
    ->required()
    ->option_text(" ");
}

void add_repair(CLI::App& app, raw_options& raw) {
  auto& repair = add_command(
    app, "repair", "Synchronise a node's replicas with its peers now",
    "Nodes run anti-entropy repair periodically. This command starts it "
    "immediately\n"
    "between the selected node and every peer that shares slots with it.\n"
    "It does not apply to linearizable keyspaces, which Raft keeps in sync.\n"
    "Interrupting the command stops the repair. With --json, the last line "
    "counts\n"
    "each slot once per peer.\n"
    "Exit codes: 0 all slots were compared, 3 the repair is incomplete.\n"
    "Examples:\n"
    "  covey --node n3:7101 repair\n"
    "  covey repair --slot 0-1023 --json");
  repair
    .add_option("--slot", raw.slots, "Repair only this slot or range of slots")
    ->option_text("A-B");
}

void add_compact(CLI::App& app, options& out) {
  auto& compact = add_command(
    app, "compact", "Erase deleted data from the files of all nodes now",
    "Each node removes what was deleted before the command from its tables and "
    "logs,\n"
    "which rewrites most of its data while it serves requests. The command "
    "then "
    "lists\n"
    "where copies may remain. Interrupting it does not stop the nodes.\n"
    "Exit codes: 0 all nodes have erased, 3 some node has not, 5 permission "
    "denied.\n"
    "Examples:\n"
    "  covey compact\n"
    "  covey compact n2 --json");
  compact.add_option("NAME", out.key, "Compact only this member")
    ->option_text(" ");
}

void add_import(CLI::App& app, import_arguments& out, raw_options& raw) {
  auto& import = add_command(
    app, "import", "Import JSON Lines, Redis data or a DynamoDB export",
    "Each line has the form {\"key\":\"...\",\"value\":\"...\"}. Use key64 "
    "and\n"
    "value64 for base64-encoded binary data, and expires_at_ms for an expiry "
    "time in\n"
    "milliseconds since 1970. Lines with the same key are applied in order. "
    "JSON\n"
    "arrays, gzip and UTF-16 with a byte-order mark are also accepted.\n"
    "An RDB file of Redis or Valkey is recognized by its content. Database 0 "
    "goes to\n"
    "the keyspace and, without --keyspace, database N to keyspace dbN.\n"
    "With --table, the input is a full export of DynamoDB in the format "
    "DynamoDB JSON:\n"
    "its directory, or its data files. Items replace those with the same key.\n"
    "Examples:\n"
    "  covey import dump.rdb --database 0=jobs --skip-database 1\n"
    "  covey import appendonlydir --redis-port 7379\n"
    "  covey import redis://old-redis:6379 --redis-port 7379 --follow\n"
    "  covey import export/ --table Orders --endpoint-url "
    "http://127.0.0.1:8000\n"
    "  covey import records.jsonl\n"
    "  covey import records.jsonl --ack-log acked.log --skip-acked acked.log");
  import
    .add_option("FILE", out.file,
                "Input file, append-only or export directory, or\n"
                "redis://[USER:PASSWORD@]HOST[:PORT]; '-' reads stdin")
    ->required()
    ->option_text(" ");
  import
    .add_option("--in-flight", out.in_flight,
                "Maximum number of concurrent writes")
    ->check(CLI::Range(1u, 10'000u))
    ->option_text("1..10000 (default 512)");
  import
    .add_option("--ack-log", out.ack_log,
                "Append the base64 key of each acknowledged write to FILE,\n"
                "and a hash of each record to FILE.marks")
    ->option_text("FILE");
  import
    .add_option("--skip-acked", out.skip_acked,
                "Resume an import: skip records listed in this --ack-log file\n"
                "and records written without an acknowledgement. May be the\n"
                "same file as --ack-log, even if it does not exist yet")
    ->option_text("FILE");
  import
    .add_option("--rejects", out.rejects,
                "Save rejected records to this file, so that you can fix\n"
                "and import them later. Not for Redis data or --table")
    ->option_text("FILE");
  add_quorum(import, raw);
  import.add_flag("--overwrite", out.overwrite,
                  "Read each key first and replace its values; by default,\n"
                  "imported records become siblings of existing values");
  add_database_options(import, out);
  add_migration_options(import, out);
  add_table_options(import, out);
}

void add_commands(CLI::App& app, options& out, raw_options& raw) {
  auto& put = add_command(app, "put", "Write a key",
                          "Examples:\n"
                          "  covey put greeting hello\n"
                          "  covey put greeting - < file   # read from stdin\n"
                          "  covey put greeting hi --context TOKEN --ttl-s 60\n"
                          "  covey put greeting hi --if-version 2.17 --json");
  add_key(put, out, raw, true);
  put.add_option("VALUE", out.value, "The value; '-' reads it from stdin")
    ->required()
    ->option_text(" ");
  add_context(put, raw);
  add_quorum(put, raw);
  add_ttl(put, raw);
  auto* absent
    = put.add_flag("--if-absent", out.if_absent,
                   "Write only if the key has no value; otherwise exit with 1");
  put
    .add_option("--if-equal", out.if_equal,
                "Write only if the key has this value; otherwise exit with 1")
    ->excludes(absent)
    ->option_text("VALUE");
  add_if_version(put, raw)->excludes("--if-absent", "--if-equal");
  auto& increment = add_command(
    app, "increment", "Increment a key's integer value and print the result",
    "Increments are atomic and applied at most once, even when nodes fail. "
    "They\n"
    "require a majority of the key's replicas, except in a mergeable "
    "keyspace,\n"
    "where this command has the same effect as 'counter add'.\n"
    "Examples:\n"
    "  covey increment visits\n"
    "  covey increment stock -- -3");
  add_key(increment, out, raw, true);
  increment.add_option("BY", out.by, "Amount to add (default 1)")
    ->option_text(" ");
  auto& set
    = add_command(app, "set", "Write a key, replacing all its current values",
                  "Reads the key first to get its context. A value written "
                  "concurrently by another\n"
                  "client remains as a sibling until the next 'set' or merge.\n"
                  "In a linearizable or mergeable keyspace, 'set' has the same "
                  "effect as 'put'.\n"
                  "To add members to a set, use 'set-add'.\n"
                  "Examples:\n"
                  "  covey set greeting hello\n"
                  "  covey set session - --ttl-s 12h < file");
  add_key(set, out, raw, true);
  set.add_option("VALUE", out.value, "The value; '-' reads it from stdin")
    ->required()
    ->option_text(" ");
  add_quorum(set, raw);
  add_ttl(set, raw);
  auto& get = add_command(
    app, "get", "Print the value of a key",
    "On a terminal, and always in a mergeable keyspace, a set or map is "
    "printed as\n"
    "by 'set-members' or 'map get'. Otherwise its stored bytes are printed.\n"
    "Examples:\n  covey get greeting\n"
    "  covey get cart --json   # with its context or version");
  add_key(get, out, raw, true);
  auto& remove = add_command(
    app, "delete", "Delete the current values of one or more keys",
    "Without --context, the key is read first. Values "
    "written after that read are\n"
    "not deleted, except in a linearizable or mergeable keyspace.\n"
    "Examples:\n"
    "  covey delete greeting\n"
    "  covey delete greeting --context TOKEN");
  add_key(remove, out, raw, true);
  remove.add_option("MORE", out.more_keys, "Additional keys to delete")
    ->option_text("...");
  add_context(remove, raw);
  add_quorum(remove, raw);
  add_if_version(remove, raw);
  add_mergeable_commands(app, out, adders_for(out, raw));
  add_transact(app, out);
  add_import(app, out.import, raw);
  add_copy_table(app, out.table_copy);
  add_trigger(app, out.trigger);
  auto& dump = add_command(
    app, "export", "Export the keyspace as JSON Lines, or a DynamoDB table",
    R"(Writes the keyspace to stdout. With --table, it writes a full export in the
format DynamoDB JSON to DIR, for AWS's ImportTable or 'covey import --table'.
Exit codes with --table: 0 the export is complete, 3 it has failed or was
interrupted, 5 the endpoint refuses it.
Examples:
  covey --keyspace users export > users.jsonl
  covey export --table Orders out/ --endpoint-url http://127.0.0.1:8000
  covey export --table Orders out/ --backup s3://backups/prod --at 10m)");
  add_prefix(dump, out);
  add_range_and_limit(dump, out);
  dump
    .add_option("--rdb", out.file,
                "Write an RDB file for Redis 7.0 or later instead")
    ->excludes("--prefix", "--from", "--to", "--reverse", "--limit")
    ->option_text("FILE");
  add_table_export_options(dump, out.table_export);
  auto& keys = add_command(
    app, "keys", "List the keys in the keyspace",
    "Prints one key per line, unsorted unless the keyspace is ordered. --from, "
    "--to\n"
    "and --reverse need an ordered keyspace, or a linearizable one and a "
    "prefix that\n"
    "contains a hash tag.\n"
    "Examples:\n"
    "  covey keys --prefix user: --limit 100\n"
    "  covey --keyspace events keys --from 2025-06 --to 2025-07 --reverse");
  add_prefix(keys, out);
  add_range_and_limit(keys, out);
  auto& count
    = add_command(app, "count", "Count the keys in the keyspace",
                  "Scans the keyspace, unless it is linearizable and not\n"
                  "ordered, and no prefix is given.\n"
                  "Example:\n"
                  "  covey --keyspace users count");
  add_prefix(count, out);
  add_command(app, "status", "Show members, keyspaces and statistics",
              "In a cluster with several data centres, also queries every "
              "member (for up to 2\n"
              "s) to report replication lag. Lag is shown as pending hints; "
              "each hint is one\n"
              "key that one member is missing.\n"
              "Example:\n"
              "  covey --node n2:7101 status");
  add_command(app, "members",
              "Show member health and the progress of membership changes",
              "FOR is the time spent in the current state. ACCORDING TO lists "
              "the nodes that\n"
              "cannot reach the member: one report makes it 'suspect', and "
              "reports from two of\n"
              "its monitoring nodes make it 'down'. HEARTBEAT is the age of "
              "the member's\n"
              "latest heartbeat known to the queried node.\n"
              "Examples:\n"
              "  covey members\n"
              "  covey --node n2:7101 members --json   # as n2 sees them");
  auto& ring
    = add_command(app, "ring", "Show slot ownership, or the replicas of a key",
                  "Examples:\n  covey ring\n  covey ring greeting");
  add_key(ring, out, raw, false);
  add_member_changes(app, out);
  add_keyspace_command(app, out);
  add_user_command(app, out);
  add_description_commands(app, out);
  add_settings_command(app, out);
  for (const auto* name : {"status", "describe"})
    app.get_subcommand(name)->add_flag(
      "--all", out.shows_all,
      "Also list unused Redis databases, and all tables");
  auto& may_stop = add_command(
    app, "may-stop",
    "Check whether a node is safe to stop, for example to upgrade it",
    "Queries all other members. They must be up, able to reach each other, "
    "and\n"
    "caught up on missed writes, without storage errors. Each partition of a\n"
    "linearizable keyspace must keep a majority, and its other replicas must "
    "work.\n"
    "Exit codes: 0 safe to stop, 3 not safe yet (reasons are printed to "
    "stderr),\n"
    "5 permission denied.\n"
    "Example:\n"
    "  covey may-stop n2 --wait-s 300 && ssh n2 systemctl restart covey");
  may_stop.add_option("NAME", out.key, "Member name")
    ->required()
    ->option_text(" ");
  may_stop
    .add_option("--wait-s", out.for_s,
                "Maximum time to wait for the node to become safe to stop")
    ->option_text("SECONDS");
  add_upgrade(app, out);
  add_repair(app, raw);
  add_compact(app, out);
  add_moves(app, out);
  add_backups(app, out);
  add_command(
    app, "clients", "List a node's clients and their request counts",
    "Clients are sorted by the number of requests since they "
    "connected, highest\n"
    "first. Clients of the Redis, Memcached and DynamoDB ports have the\n"
    "protocol as their program. NAME is set with CLIENT SETNAME, an AWS SDK's\n"
    "application ID or --client-name.\n"
    "Example:\n"
    "  covey --node n2:7101 clients");
  add_changes(app, out);
  add_watch(app, out);
  add_top(app, out);
  add_autoscale(app, out);
  add_balance(app, out);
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
    throw CLI::ValidationError(
      "--slot", "expected a slot from 0 to 16383, or a range such as 0-1023");
  out.first_slot = static_cast<uint16_t>(first);
  out.last_slot = static_cast<uint16_t>(last);
}

void check_if_version(options& out, const std::string& text) {
  out.if_version = parse_key_version(text);
  if (!out.if_version)
    throw CLI::ValidationError("--if-version",
                               "expected a version from 'get --json', such as "
                               "2.17, or 0 for a key that has no value");
  if (!out.more_keys.empty())
    throw CLI::ValidationError("--if-version",
                               "requires a single key; use 'covey transact' "
                               "for several");
}

// Translates what CLI11 filled; throws CLI::ValidationError.
void check(options& out, const raw_options& raw) {
  // COVEY_TLS_DIR may name the directory that the command is about to create.
  if (out.command == "certs")
    return;
  auto has_secrets_key
    = !out.backup.secrets_key.empty() || !out.restore.secrets_key.empty();
  if (has_secrets_key && (out.keyspace_given || !out.restore.as.empty()))
    throw CLI::ValidationError(
      "--secrets-key-file",
      "applies to the whole cluster; omit --keyspace and --as");
  check_table_import(out.import.table_import, out.tls);
  check_cluster_options(
    out, raw.cluster,
    !out.import.table_import.key.id.empty() || !out.table_export.table.empty()
      || out.command == "copy-table" || out.command == "trigger");
  if (raw.ttl_s != 0)
    out.request.time_to_live = std::chrono::seconds{raw.ttl_s};
  if (raw.strict)
    out.request.quorum = core::quorum_kind::strict;
  else if (raw.sloppy)
    out.request.quorum = core::quorum_kind::sloppy;
  if (raw.context) {
    auto context = core::base64_decode(*raw.context);
    if (!context || context->empty())
      throw CLI::ValidationError(
        "--context",
        raw.context->empty()
          ? "is empty: check whether the preceding get failed or found no key"
          : "not base64; use the context printed by 'get --json'");
    out.request.context = std::move(*context);
  }
  if (raw.if_version)
    check_if_version(out, *raw.if_version);
  if (raw.key64) {
    auto key = core::base64_decode(out.key);
    if (!key)
      throw CLI::ValidationError("--key64", "KEY is not base64");
    out.key = std::move(*key);
  }
  check_keyspace(out);
  check_slots(out, raw.slots);
  if (out.command == "put" || out.command == "set")
    out.value_from_stdin = out.value == "-";
  if (!out.more_keys.empty() && (raw.key64 || raw.context))
    throw CLI::ValidationError("KEY",
                               "--key64 and --context require a single key");
}

void share_common_arguments(options& out) {
  const common_arguments& given = out;
  for (auto* part : std::initializer_list<common_arguments*>{
         &out.backup, &out.restore, &out.verify, &out.import, &out.table_copy,
         &out.table_export, &out.trigger})
    *part = given;
}

} // namespace

CLI::App& add_command(CLI::App& app, const char* name, const char* help,
                      const char* examples) {
  auto& cmd = *app.add_subcommand(name, help);
  cmd.fallthrough();
  cmd.footer(std::string{"\n"} + examples
             + "\nGlobal options include --node, --keyspace, --consistency, "
               "--timeout-ms and --json.\n"
               "Run 'covey --help' for all global options, consistency levels "
               "and exit codes.");
  return cmd;
}

std::variant<options, int> parse_options(int argc, const char* const* argv) {
  options result;
  raw_options raw;
  CLI::App app{program_description, "covey"};
  app.require_subcommand(1);
  app.get_formatter()->column_width(32);
  add_global_options(app, result, raw);
  add_commands(app, result, raw);
  group_commands(app);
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
    share_common_arguments(result);
  } catch (const CLI::Success& request) {
    app.exit(request, std::cout, std::cerr);
    return 0;
  } catch (const CLI::ParseError& wrong) {
    std::string text = wrong.what();
    if (text.empty() || text.back() != '?')
      text += '.';
    std::cerr << "covey: usage: " << text << " Run 'covey --help' for usage.\n";
    return 2;
  }
  return result;
}

} // namespace covey::client
