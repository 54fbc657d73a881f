// The right that each Redis command requires (docs/reference/redis.md).

#pragma once

#include "covey/core/redis/command_table.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

enum class command_need : uint8_t {
  nothing,
  /// Any known user.
  login,
  // Rights on the keyspace of the selected database.
  read,
  write,
  keyspace_admin,
  /// `read` on the selected database, and `write` on the destination.
  copy,
  /// `write` on the selected database and on the destination.
  move,
  /// `admin` on the keyspaces of all databases.
  admin_of_all,
  // Cluster roles.
  monitor,
  cluster_admin,
};

/// Markdown, for the command reference.
const char* to_string(command_need x);

struct command_rule {
  std::string_view command;
  command_need need = command_need::cluster_admin;
  /// Empty for a command without subcommands, or given without one.
  std::string_view subcommand = {};

  /// Such commands are logged with their user.
  bool is_administrative() const {
    return need == command_need::keyspace_admin
           || need == command_need::admin_of_all
           || need == command_need::cluster_admin;
  }
  /// For example "client|kill".
  std::string name() const;
};

/// A command with keys needs `read` or `write`, as its row says. Any other
/// command has a rule only if command_rules.cpp lists it.
class command_rules {
public:
  /// Refers to the table.
  explicit command_rules(const command_table& table);

  /// `spec` must be a row of the table.
  const std::vector<command_rule>& of(const command_spec& spec) const {
    return by_row_[static_cast<size_t>(&spec - first_row_)];
  }
  /// Null if the command line has no rule.
  const command_rule* find(const command_spec& spec,
                           const command_line& line) const;

private:
  const command_spec* first_row_;
  std::vector<std::vector<command_rule>> by_row_;
};

} // namespace covey::core
