// Options of the commands for counters, sets and maps.

#include "covey/client/command/option_groups.hpp"

namespace covey::client {

namespace {

constexpr const char* creation_ttl_help
  = "Time to live if the command creates the key, in seconds or as\n"
    "90s, 15m, 12h or 7d";

class mergeable_options {
public:
  mergeable_options(options& out, const key_option_adders& add)
    : out_(out), add_(add) {}

  void add_counter(CLI::App& app) const;
  void add_sets(CLI::App& app) const;
  void add_map(CLI::App& app) const;
  void add_expiry(CLI::App& app) const;

private:
  CLI::App& add_verb(CLI::App& parent, const char* name,
                     const char* help) const;
  void add_words(CLI::App& cmd, const char* name, const char* help,
                 bool are_pairs = false) const;
  void add_field(CLI::App& cmd, bool required) const;
  void add_amount(CLI::App& cmd) const;
  void add_insertion_options(CLI::App& cmd) const;
  void add_removal_options(CLI::App& cmd) const;

  options& out_;
  const key_option_adders& add_;
};

CLI::App& mergeable_options::add_verb(CLI::App& parent, const char* name,
                                      const char* help) const {
  parent.require_subcommand(1);
  auto& cmd = *parent.add_subcommand(name, help);
  cmd.fallthrough();
  cmd.preparse_callback([&verb = out_.verb, name](size_t) {
    verb = name;
  });
  add_.key(cmd);
  return cmd;
}

void mergeable_options::add_words(CLI::App& cmd, const char* name,
                                  const char* help, bool are_pairs) const {
  // For an ordinary list, CLI11 splits "[a,b]", drops "{}" and ignores the
  // words after "--". It does none of this while it still expects more words.
  constexpr auto unlimited = CLI::detail::expected_max_vector_size;
  auto* words = cmd.add_option(name)
                  ->description(help)
                  ->expected(unlimited, unlimited)
                  ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
                  ->required()
                  ->option_text(" ");
  cmd.callback([&elements = out_.elements, words, name, are_pairs] {
    elements = words->results();
    if (are_pairs && elements.size() % 2 != 0)
      throw CLI::ValidationError(name, "the last field has no value");
  });
}

void mergeable_options::add_field(CLI::App& cmd, bool required) const {
  cmd
    .add_option_function<std::string>(
      "FIELD",
      [&elements = out_.elements](const std::string& name) {
        elements = {name};
      },
      "Name of the field")
    ->required(required)
    ->option_text(" ");
}

void mergeable_options::add_amount(CLI::App& cmd) const {
  cmd.add_option("BY", out_.by, "Amount to add; may be negative (default 1)")
    ->option_text(" ");
}

void mergeable_options::add_insertion_options(CLI::App& cmd) const {
  add_.quorum(cmd);
  add_.ttl(cmd);
  cmd.get_option("--ttl-s")->description(creation_ttl_help);
}

void mergeable_options::add_removal_options(CLI::App& cmd) const {
  add_.quorum(cmd);
  add_.context(cmd);
  cmd.get_option("--context")
    ->description("Context from a read with --json. In a mergeable keyspace,\n"
                  "only what that read saw is removed");
}

void mergeable_options::add_counter(CLI::App& app) const {
  auto& counter = add_command(
    app, "counter", "Change or read a counter",
    "In a mergeable keyspace, concurrent increments all count, and 'add' "
    "prints one\n"
    "replica's total. If an error says that the write may have been applied,\n"
    "repeating the command can count it twice.\n"
    "Examples:\n"
    "  covey counter add visits\n"
    "  covey counter add stock -3\n"
    "  covey counter get visits --json");
  auto& add = add_verb(counter, "add", "Add to a counter and print its value");
  add_amount(add);
  add_insertion_options(add);
  add_verb(counter, "get", "Print a counter");
}

void mergeable_options::add_sets(CLI::App& app) const {
  auto& add = add_command(
    app, "set-add", "Add members to a set",
    "Prints the number of new members. In a mergeable keyspace, an add wins "
    "over a\n"
    "concurrent remove, and a set is limited to 1,000 members.\n"
    "Example:\n"
    "  covey set-add cart:7 apples pears --ttl-s 7d");
  add_.key(add);
  add_words(add, "MEMBER", "Members to add");
  add_insertion_options(add);
  auto& remove = add_command(app, "set-remove", "Remove members from a set",
                             "Prints the number of members removed.\n"
                             "Example:\n"
                             "  covey set-remove cart:7 pears");
  add_.key(remove);
  add_words(remove, "MEMBER", "Members to remove");
  add_removal_options(remove);
  add_.key(add_command(
    app, "set-members", "List the members of a set",
    "Prints one member per line, sorted, with '?' for control characters. "
    "--json\n"
    "prints \"members\", and base64 in \"members64\" for those that are not "
    "UTF-8.\n"
    "Example:\n"
    "  covey set-members cart:7 --json"));
}

void mergeable_options::add_map(CLI::App& app) const {
  auto& map = add_command(
    app, "map", "Change or read a map (a Redis hash)",
    "In a mergeable keyspace, the last write to a field wins, concurrent "
    "increments\n"
    "all count, and a map is limited to 1,000 fields. 'get' prints one field "
    "and value\n"
    "per line, separated by a tab, with '?' for control characters. --json "
    "prints\n"
    "\"fields\", and base64 in \"fields64\" for those that are not UTF-8.\n"
    "Examples:\n"
    "  covey map set cart:7 currency EUR coupon SPRING\n"
    "  covey map increment cart:7 apples 2\n"
    "  covey map remove cart:7 coupon\n"
    "  covey map get cart:7 apples");
  auto& set = add_verb(map, "set", "Write fields and print how many are new");
  add_words(set, "FIELD_VALUE", "Fields, each followed by its value", true);
  add_insertion_options(set);
  auto& remove
    = add_verb(map, "remove", "Remove fields and print how many were removed");
  add_words(remove, "FIELD", "Fields to remove");
  add_removal_options(remove);
  auto& increment
    = add_verb(map, "increment", "Add to a field and print its value");
  add_field(increment, true);
  add_amount(increment);
  add_insertion_options(increment);
  add_field(add_verb(map, "get", "Print all fields, or the value of one"),
            false);
}

void mergeable_options::add_expiry(CLI::App& app) const {
  auto& expire = add_command(app, "expire", "Set the time to live of a key",
                             "Exits with 1 if the key has no value.\n"
                             "Example:\n"
                             "  covey expire cart:7 12h");
  add_.key(expire);
  auto* time = expire.add_option_function<uint64_t>(
    "TIME",
    [&request = out_.request](uint64_t seconds) {
      request.time_to_live = std::chrono::seconds{seconds};
    },
    "Seconds, or 90s, 15m, 12h or 7d; 0 deletes the key");
  take_time(*time, max_ttl_s);
  time->required()->option_text(" ");
  add_.quorum(expire);
  auto& persist
    = add_command(app, "persist", "Remove the time to live of a key",
                  "Exits with 1 if the key has no value or no time to live.\n"
                  "Example:\n"
                  "  covey persist cart:7");
  add_.key(persist);
  add_.quorum(persist);
}

} // namespace

void add_mergeable_commands(CLI::App& app, options& out,
                            const key_option_adders& add) {
  mergeable_options commands{out, add};
  commands.add_counter(app);
  commands.add_sets(app);
  commands.add_map(app);
  commands.add_expiry(app);
}

} // namespace covey::client
