// Lists the commands in `covey --help` by task.

#include "covey/client/command/option_groups.hpp"
#include "covey/core/base/check.hpp"

namespace covey::client {

namespace {

struct command_group {
  const char* title;
  std::vector<const char*> commands;
};

const std::vector<command_group>& command_groups() {
  static const std::vector<command_group> result{
    {"monitor a cluster",
     {"status", "top", "members", "clients", "watch", "balance", "ring"}},
    {"configure a cluster",
     {"apply", "describe", "settings", "certs", "user", "keyspace"}},
    {"maintain nodes",
     {"may-stop", "upgrade", "decommission", "remove", "weight", "joins",
      "moves", "cancel", "autoscale", "repair", "compact", "accept-loss"}},
    {"back up and move data",
     {"backup", "verify", "restore", "import", "copy-table", "export",
      "changes", "trigger"}},
    {"read and write keys",
     {"get", "set", "put", "delete", "keys", "count", "increment", "transact",
      "expire", "persist", "counter", "map", "set-add", "set-remove",
      "set-members"}},
  };
  return result;
}

class grouping_formatter : public CLI::Formatter {
public:
  explicit grouping_formatter(size_t width) {
    column_width(width);
  }

  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override {
    auto result = make_description(app) + make_usage(app, std::move(name));
    for (const auto& group : command_groups()) {
      result.append("\nCommands to ").append(group.title).append(":\n");
      for (const auto* command : group.commands)
        result += make_subcommand(app->get_subcommand(command));
    }
    return result + make_groups(app, mode) + '\n' + make_footer(app);
  }
};

} // namespace

void group_commands(CLI::App& app) {
  size_t grouped = 0;
  for (const auto& group : command_groups())
    grouped += group.commands.size();
  COVEY_CHECK(grouped == app.get_subcommands({}).size());
  // The commands keep the formatter that they have inherited.
  app.formatter(std::make_shared<grouping_formatter>(
    app.get_formatter()->get_column_width()));
}

} // namespace covey::client
