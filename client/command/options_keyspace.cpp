// Options of covey keyspace.

#include "covey/client/command/option_groups.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/keyspace_fields.hpp"

namespace covey::client {

namespace {

/// An empty `group` hides an option.
constexpr const char* hidden = "";

using option_kind = core::option_values::kind;

/// `set` stores the number as text.
template <class Set>
void add_number_flag(CLI::App& cmd, const core::keyspace_option& option,
                     Set set) {
  const auto& values = option.values;
  auto name = "--" + option.key;
  auto& flag = *cmd.add_option_function<uint32_t>(
    name,
    [set, name, min = values.min](uint32_t n) {
      if (n < min)
        throw CLI::ValidationError(name,
                                   "must be at least " + std::to_string(min));
      set(std::to_string(n));
    },
    option.flag_help);
  flag.option_text(values.noun == "megabytes" ? "MB" : "N");
  if (values.noun == "seconds")
    take_time(flag, values.max);
  else if (values.max != UINT32_MAX)
    flag.check(CLI::Range(values.min, values.max));
}

void add_keyspace_flag(CLI::App& cmd, const core::keyspace_option& option,
                       wire::KeyspaceRequest& out) {
  auto name = "--" + option.key;
  auto set = [&option, &out, name](const std::string& text) {
    if (core::keyspace trial; option.tag != 0 && !option.store(trial, text))
      throw CLI::ValidationError(name, option.requirement());
    // Only the two fields of a consistency level refuse text.
    if (!set_option(out, option, text) && !text.empty())
      throw CLI::ValidationError(
        name, "'" + text + "' is not a consistency level; see 'covey --help'");
  };
  auto is = option.values.is;
  if (is == option_kind::number)
    return add_number_flag(cmd, option, set);
  if (option.key == "ordered") {
    auto set_ordered = [&out](int64_t count) {
      out.set_ordered(count > 0);
    };
    cmd.add_flag_function(name, set_ordered, option.flag_help)
      ->option_text(" ");
    return;
  }
  auto& flag
    = *cmd.add_option_function<std::string>(name, set, option.flag_help);
  auto choices = option.values.choices;
  if (is == option_kind::flag)
    choices = {"on", "off"};
  if (!choices.empty())
    flag.check(CLI::IsMember(choices));
  flag.option_text(is == option_kind::replication    ? "N or DC:N,..."
                   : is == option_kind::level        ? "LEVEL"
                   : is == option_kind::data_centres ? "DC,..."
                   : is == option_kind::port ? "redis:N|memcached|dynamodb"
                   : is == option_kind::table_limits ? "TABLE=N,..."
                   : is == option_kind::staleness
                     ? "off|auto|TIME"
                     : CLI::detail::join(choices, "|"));
}

void add_keyspace_flags(CLI::App& cmd, wire::KeyspaceRequest& out,
                        std::initializer_list<std::string_view> keys) {
  for (auto key : keys)
    for (const auto& option : core::keyspace_options())
      if (option.key == key)
        add_keyspace_flag(cmd, option, out);
}

/// A subcommand whose argument is the name of a keyspace.
CLI::App& add_verb(CLI::App& keyspace, options& out, const char* name,
                   const char* help) {
  auto& cmd = *keyspace.add_subcommand(name, help);
  cmd.fallthrough();
  cmd.add_option("NAME", *out.change.mutable_name(), "Keyspace name")
    ->required()
    ->option_text(" ");
  return cmd;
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

void add_keyspace_options(CLI::App& cmd, wire::KeyspaceRequest& out) {
  // In the order of the released help.
  add_keyspace_flags(cmd, out,
                     {"replication", "policy", "cache-mb", "max-mb", "max-rate",
                      "feed", "feed-retention-s", "feed-mb", "splits",
                      "ordered", "transactions", "split-mb", "split-ops",
                      "read", "write", "write-quorum", "ttl-s", "hash-tags"});
  for (const auto& option : core::keyspace_options())
    if (option.tag != 0)
      add_keyspace_flag(cmd, option, out);
  add_dry_run_option(cmd, out);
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
  add_keyspace_flags(cmd, out.change,
                     {"partitions", "splits", "ordered", "transactions"});
  cmd.get_option("--partitions")
    ->description("Raft groups of the new keyspace, a power of two; by default "
                  "as in a linearizable SOURCE, or 1");
  cmd.add_flag("--continue", out.go_on, "Resume an interrupted conversion");
}

void add_split(CLI::App& keyspace, options& out) {
  auto& cmd
    = add_verb(keyspace, out, "split",
               "Split a partition of a linearizable keyspace while it serves");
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
  auto& cmd = add_verb(
    keyspace, out, "merge",
    "Merge a small partition into the one before it while both serve");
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
  auto& cmd = add_verb(keyspace, out, name, help);
  cmd.add_flag("--delete-data,--yes", out.deletes_data,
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

} // namespace

void add_delete_data(CLI::App& cmd, options& out) {
  cmd.add_flag("--delete-data", out.deletes_data,
               "Allow changes that delete data, or give a port other data");
}

void add_keyspace_command(CLI::App& app, options& out) {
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
    "  covey keyspace alter accounts --leaders dc1,dc2 --stale-reads 5s\n"
    "  covey keyspace add orders --policy linearizable --splits manual\n"
    "  covey keyspace split orders\n"
    "  covey keyspace merge orders --partition 1\n"
    "  covey keyspace alter orders --transactions on\n"
    "  covey keyspace add events --policy linearizable --ordered\n"
    "  covey keyspace split events --after 2025-06\n"
    "  covey keyspace convert photos albums --partitions 16\n"
    "  covey keyspace remove photos --yes");
  cmd.require_subcommand(1);
  auto& add = add_verb(cmd, out, "add", "Add a keyspace");
  add_keyspace_options(add, out.change);
  add_delete_data(add, out);
  add_keyspace_flags(add, out.change, {"partitions"});
  add.callback([&out] {
    auto implied = options_for_port(out.change);
    for (const auto& option : core::keyspace_options())
      if (auto x = implied.find(option.key); x != implied.end())
        set_option(out.change, option, x->second);
    if ((out.change.ordered() || out.change.transactions() == 2)
        && out.change.policy().empty())
      throw CLI::RequiredError{"--policy linearizable"};
    if (out.change.replication().empty() && out.change.policy().empty())
      throw CLI::RequiredError{"--policy or --replication"};
  });
  auto& alter = add_verb(cmd, out, "alter",
                         "Change the specified settings of a keyspace");
  add_keyspace_options(alter, out.change);
  add_delete_data(alter, out);
  // Nodes say why these cannot be altered.
  for (const auto& option : core::keyspace_options())
    if (auto* flag = alter.get_option_no_throw("--" + option.key);
        flag != nullptr && !option.rules.why_fixed.empty())
      flag->group(hidden);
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
  auto& cancel = add_verb(
    cmd, out, "cancel",
    "Cancel a pending replication change, split, merge, emptying or removal");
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

void check_keyspace(const options& out) {
  const auto& request = out.change;
  if (request.empty() && !out.deletes_data && !request.dry_run())
    throw CLI::ValidationError("--yes", "is required: all data in keyspace "
                                          + request.name()
                                          + " would be permanently deleted");
  if (!request.replication().empty()
      && !core::parse_replication(request.replication()))
    throw CLI::ValidationError(
      "--replication", "'" + request.replication()
                         + "' is invalid; use a number from 1 to 16, or a "
                           "count per data centre such as dc1:3,dc2:2");
}

} // namespace covey::client
