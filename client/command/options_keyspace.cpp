// Options of covey keyspace.

#include "covey/client/command/option_groups.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/slot.hpp"

namespace covey::client {

namespace {

/// An empty `group` hides an option.
constexpr const char* hidden = "";

void add_feed_options(CLI::App& cmd, wire::KeyspaceRequest& out) {
  cmd
    .add_option_function<std::string>(
      "--feed",
      [&out](const std::string& x) {
        out.mutable_feed()->set_content(x);
      },
      "What the change feed of a linearizable keyspace records: keys, also "
      "new values, or both old and new values; off deletes the records")
    ->check(CLI::IsMember({"off", "keys", "new", "both"}))
    ->option_text("off|keys|new|both");
  take_time(*cmd.add_option_function<uint64_t>(
              "--feed-retention-s",
              [&out](uint64_t seconds) {
                if (seconds == 0)
                  throw CLI::ValidationError("--feed-retention-s",
                                             "must be at least 1");
                out.mutable_feed()->set_retention_s(seconds);
              },
              "How long the feed keeps a record, in seconds or as 90s, 15m,\n"
              "12h or 7d; one day by default"),
            core::max_feed_retention_s);
  cmd
    .add_option_function<uint32_t>(
      "--feed-mb",
      [&out](uint32_t mb) {
        out.mutable_feed()->set_max_mb(mb);
      },
      "Size limit of each partition's feed, 1024 MB by default")
    ->check(CLI::Range(1U, core::max_feed_mb))
    ->option_text("MB");
}

void add_splits_option(CLI::App& cmd, wire::KeyspaceRequest& out) {
  cmd
    .add_option(
      "--splits", *out.mutable_splits(),
      "Let the partitions of a linearizable keyspace split by 'covey "
      "keyspace split', or also by themselves; without --transactions, the "
      "keys of a transaction must then be in one slot")
    ->check(CLI::IsMember({"off", "manual", "auto"}))
    ->option_text("off|manual|auto");
}

void add_order_and_transaction_options(CLI::App& cmd,
                                       wire::KeyspaceRequest& out) {
  cmd
    .add_flag_function(
      "--ordered",
      [&out](int64_t count) {
        out.set_ordered(count > 0);
      },
      "Store the keys of a linearizable keyspace in order, for range scans; "
      "implies --transactions on")
    ->option_text(" ");
  cmd
    .add_option_function<std::string>(
      "--transactions",
      [&out](const std::string& x) {
        out.set_transactions(x == "on" ? 2 : 1);
      },
      "Let a transaction use keys of several partitions; implies --splits "
      "manual unless they are auto, so the keys of a script or RENAME must be "
      "in one slot. It can be turned off only while there is one partition")
    ->check(CLI::IsMember({"on", "off"}))
    ->option_text("on|off");
}

void add_split_limit_options(CLI::App& cmd, wire::KeyspaceRequest& out) {
  cmd
    .add_option_function<uint32_t>(
      "--split-mb",
      [&out](uint32_t mb) {
        out.set_split_mb(mb);
      },
      "With --splits auto, the size at which a partition splits; 1024 MB by "
      "default")
    ->check(CLI::Range(1U, core::max_split_mb))
    ->option_text("MB");
  cmd
    .add_option_function<uint32_t>(
      "--split-ops",
      [&out](uint32_t ops) {
        out.set_split_ops(ops);
      },
      "With --splits auto, the commands per second at which a partition "
      "splits; 10000 by default")
    ->check(CLI::Range(1U, core::max_split_ops))
    ->option_text("N");
}

void add_dry_run_option(CLI::App& cmd, wire::KeyspaceRequest& out) {
  cmd
    .add_flag_function(
      "--dry-run",
      [&out](int64_t) {
        out.set_dry_run(true);
      },
      "Show the planned change without applying it")
    ->option_text(" ");
}

void add_quota_options(CLI::App& cmd, wire::KeyspaceRequest& out) {
  cmd
    .add_option_function<uint32_t>(
      "--max-mb",
      [&out](uint32_t mb) {
        out.set_max_mb(mb);
      },
      "Size quota for one copy of the data; 0 means no limit")
    ->option_text("MB");
  cmd
    .add_option_function<uint32_t>(
      "--max-rate",
      [&out](uint32_t rate) {
        out.set_max_rate(rate);
      },
      "Quota of requests per second in the whole cluster; 0 means no limit")
    ->option_text("N");
}

void add_keyspace_options(CLI::App& cmd, options& out,
                          raw_keyspace_options& raw) {
  // CLI11 fills plain strings only.
  auto text = [&](const char* name, std::string* to, const char* help) {
    return cmd.add_option(name, *to, help);
  };
  text("NAME", out.change.mutable_name(), "Keyspace name")
    ->required()
    ->option_text(" ");
  text("--replication", out.change.mutable_replication(),
       "Number of replicas, in total or per data centre; a linearizable "
       "keyspace has up to 3 by default")
    ->option_text("N or DC:N,...");
  text("--policy", out.change.mutable_policy(),
       "Keep siblings, let the last write win, merge counters, sets and maps, "
       "order all requests with Raft, or cache items in memory")
    ->check(
      CLI::IsMember({"siblings", "lww", "mergeable", "linearizable", "cache"}))
    ->option_text("siblings|lww|mergeable|linearizable|cache");
  cmd
    .add_option_function<uint32_t>(
      "--cache-mb",
      [&out](uint32_t mb) {
        out.change.set_cache_mb(mb);
      },
      "Memory of a cache on each node, 64 MB by default; a change empties it")
    ->check(CLI::Range(1U, core::max_cache_mb))
    ->option_text("MB");
  add_quota_options(cmd, out.change);
  add_feed_options(cmd, out.change);
  add_splits_option(cmd, out.change);
  add_order_and_transaction_options(cmd, out.change);
  add_split_limit_options(cmd, out.change);
  text("--read", &raw.read_level, "Default consistency level for reads")
    ->option_text("LEVEL");
  text("--write", &raw.write_level, "Default consistency level for writes")
    ->option_text("LEVEL");
  text("--write-quorum", &raw.write_quorum,
       "Default write quorum; sloppy also counts fallback nodes")
    ->check(CLI::IsMember({"sloppy", "strict"}))
    ->option_text("sloppy|strict");
  take_time(*cmd.add_option_function<uint64_t>(
              "--ttl-s",
              [&out](uint64_t ttl) {
                out.change.set_has_ttl(true);
                out.change.set_default_ttl_s(ttl);
              },
              "Default time to live, in seconds or as 90s, 15m, 12h or 7d;\n"
              "0 disables expiry"),
            core::max_default_ttl_s);
  text("--hash-tags", &raw.hash_tags,
       "Place each key by its hash tag, the part in {braces}, if any")
    ->check(CLI::IsMember({"on", "off"}))
    ->option_text("on|off");
  add_dry_run_option(cmd, out.change);
}

void add_partitions_option(CLI::App& cmd, options& out, const char* help) {
  cmd
    .add_option_function<uint32_t>(
      "--partitions",
      [&out](uint32_t n) {
        out.change.set_partitions(n);
      },
      help)
    ->check(CLI::Range(1, 1024))
    ->option_text("N");
}

void add_conversion(CLI::App& keyspace, options& out) {
  auto& cmd = *keyspace.add_subcommand(
    "convert", "Make a keyspace read-only and copy it into a linearizable one");
  cmd.fallthrough();
  cmd.add_option("SOURCE", out.source, "Keyspace to copy; it stays read-only")
    ->required()
    ->check([](const std::string& x) {
      return x.empty() ? "must not be empty" : "";
    })
    ->option_text(" ");
  cmd
    .add_option("TARGET", *out.change.mutable_name(),
                "A new keyspace, or an empty linearizable one")
    ->required()
    ->option_text(" ");
  add_partitions_option(cmd, out,
                        "Raft groups of the new keyspace, a power of two; by "
                        "default as in a linearizable SOURCE, or 1");
  add_splits_option(cmd, out.change);
  add_order_and_transaction_options(cmd, out.change);
  cmd.add_flag("--continue", out.go_on, "Resume an interrupted conversion");
}

void add_split(CLI::App& keyspace, options& out) {
  auto& cmd = *keyspace.add_subcommand(
    "split", "Split a partition of a linearizable keyspace while it serves");
  cmd.fallthrough();
  cmd.add_option("NAME", *out.change.mutable_name(), "Keyspace name")
    ->required()
    ->option_text(" ");
  cmd
    .add_option_function<uint32_t>(
      "--partition",
      [&out](uint32_t id) {
        out.change.mutable_split()->set_partition(id);
      },
      "The partition to split; by default the one with --slot, or else the one "
      "with the most slots")
    ->option_text("ID");
  cmd
    .add_option_function<uint32_t>(
      "--slot",
      [&out](uint32_t slot) {
        out.change.mutable_split()->set_slot(slot);
      },
      "The first slot of the new partition; by default the middle one")
    ->check(CLI::Range(1U, core::slot_count - 1U))
    ->option_text("SLOT");
  cmd
    .add_option_function<std::string>(
      "--after",
      [&out](const std::string& key) {
        if (key.empty())
          throw CLI::ValidationError("--after", "must not be empty");
        out.change.mutable_split()->set_after_key(key);
      },
      "Required in an ordered keyspace: the new partition gets the keys after "
      "this one. The boundary moves back if the key is long or begins with a "
      "{tag}")
    ->excludes("--slot")
    ->option_text("KEY");
  cmd.add_flag("--no-wait", out.no_wait, "Exit once the split has begun");
  add_dry_run_option(cmd, out.change);
  cmd.callback([&out] {
    out.change.set_alter(true);
    out.change.mutable_split();
  });
}

void add_merge(CLI::App& keyspace, options& out) {
  auto& cmd = *keyspace.add_subcommand(
    "merge", "Merge a small partition into the one before it while both serve");
  cmd.fallthrough();
  cmd.add_option("NAME", *out.change.mutable_name(), "Keyspace name")
    ->required()
    ->option_text(" ");
  cmd
    .add_option_function<uint32_t>(
      "--partition",
      [&out](uint32_t id) {
        out.change.set_merge(id);
      },
      "The partition to merge, which a split has added; 'covey keyspace list "
      "--json' lists them")
    ->required()
    ->option_text("ID");
  cmd.add_flag("--no-wait", out.no_wait, "Exit once the merge has begun");
  add_dry_run_option(cmd, out.change);
  cmd.callback([&out] {
    out.change.set_alter(true);
  });
}

/// A keyspace is emptied, or removed as well.
void add_deletion(CLI::App& keyspace, options& out, const char* name,
                  const char* help, bool removes) {
  auto& cmd = *keyspace.add_subcommand(name, help);
  cmd.fallthrough();
  cmd.add_option("NAME", *out.change.mutable_name(), "Keyspace name")
    ->required()
    ->option_text(" ");
  cmd.add_flag("--yes", out.is_sure,
               "Confirm permanent deletion; consider 'covey backup' first");
  cmd
    .add_flag_function(
      "--force",
      [&out](int64_t) {
        out.change.set_force(true);
      },
      "Do not wait for the partitions of a linearizable keyspace. Only if "
      "their unreachable replicas are stopped for good")
    ->option_text(" ");
  add_dry_run_option(cmd, out.change);
  cmd.callback([&out, removes] {
    out.change.set_alter(true);
    out.change.set_empty(true);
    out.change.set_remove(removes);
  });
}

core::consistency parse_level(const char* option, const std::string& text) {
  if (text.empty())
    return {};
  auto result = core::parse_consistency(text);
  if (!result || result->level == core::consistency_level::keyspace_default)
    throw CLI::ValidationError(
      option, "'" + text + "' is not a consistency level; see 'covey --help'");
  return *result;
}

} // namespace

void add_keyspace_command(CLI::App& app, options& out,
                          raw_keyspace_options& raw) {
  auto& cmd = add_command(
    app, "keyspace",
    "Add, alter, split, merge, convert, empty, remove and list keyspaces",
    "A majority of members must agree to a change; the command waits up to\n"
    "--timeout-ms for that. A new replication setting takes effect once the "
    "data has\n"
    "been copied, and the cluster keeps serving requests meanwhile. The "
    "conflict\n"
    "policy, hash-tag setting and key order cannot be changed after creation.\n"
    "Examples:\n"
    "  covey keyspace add photos --replication 3 --dry-run\n"
    "  covey keyspace add photos --replication 3 --policy lww\n"
    "  covey keyspace add accounts --policy linearizable\n"
    "  covey keyspace add pages --policy cache --cache-mb 1024\n"
    "  covey keyspace alter accounts --feed new --feed-retention-s 7d\n"
    "  covey keyspace alter photos --read ONE --ttl-s 86400\n"
    "  covey keyspace alter photos --replication dc1:3,dc2:3\n"
    "  covey keyspace add orders --policy linearizable --splits manual\n"
    "  covey keyspace split orders\n"
    "  covey keyspace merge orders --partition 1\n"
    "  covey keyspace alter orders --transactions on\n"
    "  covey keyspace add events --policy linearizable --ordered\n"
    "  covey keyspace split events --after 2025-06\n"
    "  covey keyspace convert photos albums --partitions 16\n"
    "  covey keyspace remove photos --yes");
  cmd.require_subcommand(1);
  auto& add = *cmd.add_subcommand("add", "Add a keyspace");
  add.fallthrough();
  add_keyspace_options(add, out, raw);
  add_partitions_option(
    add, out,
    "Raft groups of a linearizable keyspace, a power of two. With the default, "
    "1, a transaction can use any keys");
  add.callback([&out] {
    if ((out.change.ordered() || out.change.transactions() == 2)
        && out.change.policy().empty())
      throw CLI::RequiredError{"--policy linearizable"};
    if (out.change.replication().empty()
        && out.change.policy() != "linearizable"
        && out.change.policy() != "cache")
      throw CLI::RequiredError{"--replication"};
  });
  auto& alter = *cmd.add_subcommand(
    "alter", "Change the specified settings of a keyspace");
  alter.fallthrough();
  add_keyspace_options(alter, out, raw);
  // Nodes say why these cannot be altered.
  for (const auto* name : {"--policy", "--hash-tags", "--ordered"})
    alter.get_option(name)->group(hidden);
  alter
    .add_flag_function(
      "--together",
      [&out](int64_t) {
        out.change.set_together(true);
      },
      "Also change the replication of keyspaces stored with this one")
    ->option_text(" ");
  alter
    .add_option_function<std::string>(
      "--read-only",
      [&out](const std::string& x) {
        out.change.set_read_only(x == "on" ? 2 : 1);
      },
      "Refuse all writes from clients")
    ->check(CLI::IsMember({"on", "off"}))
    ->option_text("on|off");
  alter.add_flag("--no-wait", out.no_wait,
                 "Exit once the change is committed, before rebalancing ends");
  alter.callback([&out] {
    out.change.set_alter(true);
  });
  auto& cancel = *cmd.add_subcommand(
    "cancel",
    "Cancel a pending replication change, split, merge, emptying or removal");
  cancel.fallthrough();
  cancel.add_option("NAME", *out.change.mutable_name(), "Keyspace name")
    ->required()
    ->option_text(" ");
  cancel.callback([&out] {
    out.change.set_alter(true);
    out.change.set_cancel(true);
  });
  add_split(cmd, out);
  add_merge(cmd, out);
  add_conversion(cmd, out);
  add_deletion(cmd, out, "empty",
               "Delete all keys; reads reflect this within a second", false);
  add_deletion(cmd, out, "remove", "Delete a keyspace and all its keys", true);
  auto& list = *cmd.add_subcommand("list", "List all keyspaces");
  list.fallthrough();
}

void check_keyspace(options& out, const raw_keyspace_options& raw) {
  auto read = parse_level("--read", raw.read_level);
  auto write = parse_level("--write", raw.write_level);
  auto& request = out.change;
  if (request.empty() && !out.is_sure && !request.dry_run())
    throw CLI::ValidationError("--yes", "is required: all data in keyspace "
                                          + request.name()
                                          + " would be permanently deleted");
  request.set_read_level(static_cast<uint32_t>(read.level));
  request.set_read_count(read.count);
  request.set_write_level(static_cast<uint32_t>(write.level));
  request.set_write_count(write.count);
  auto quorum = core::quorum_kind::keyspace_default;
  if (!raw.write_quorum.empty())
    quorum = raw.write_quorum == "strict" ? core::quorum_kind::strict
                                          : core::quorum_kind::sloppy;
  request.set_quorum(static_cast<uint32_t>(quorum));
  if (!raw.hash_tags.empty())
    request.set_hash_tags(raw.hash_tags == "on" ? 2 : 1);
  if (!request.replication().empty()
      && !core::parse_replication(request.replication()))
    throw CLI::ValidationError(
      "--replication", "'" + request.replication()
                         + "' is invalid; use a number from 1 to 16, or a "
                           "count per data centre such as dc1:3,dc2:2");
}

} // namespace covey::client
