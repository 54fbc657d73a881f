// Options of commands, by what they are about.

#pragma once

#include "covey/client/command/options.hpp"

#include <CLI/CLI.hpp>
#include <functional>
#include <string>
#include <vector>

namespace covey::client {

/// With the common options before or after it, and a footer of `examples`.
CLI::App& add_command(CLI::App& app, const char* name, const char* help,
                      const char* examples);

/// Has whole numbers read in decimal, with or without zeros before them, and
/// refuses those that do not fit. After all options were added.
void read_decimals(CLI::App& app);

/// A number of seconds, or as 90s, 15m, 12h, 7d.
void take_time(CLI::Option& option, uint64_t max_s);

/// Adds the options that the commands for one key have in common.
struct key_option_adders {
  using adder = std::function<void(CLI::App&)>;

  /// KEY and --key64.
  adder key;
  /// --strict and --sloppy.
  adder quorum;
  /// --ttl-s.
  adder ttl;
  /// --context.
  adder context;
};

inline constexpr uint64_t max_ttl_s = 100ull * 366 * 24 * 3600;

/// counter, map, set-add, set-remove, set-members, expire and persist.
void add_mergeable_commands(CLI::App& app, options& out,
                            const key_option_adders& add);

/// decommission, remove, weight, cancel and accept-loss.
void add_member_changes(CLI::App& app, options& out);

/// The flag that passes the guard of client/description/data_guard.hpp.
void add_delete_data(CLI::App& cmd, options& out);
void add_keyspace_command(CLI::App& app, options& out);
/// Throws CLI::ValidationError.
void check_keyspace(const options& out);

/// The options of import for replayed writes.
void add_migration_options(CLI::App& import, import_arguments& out);

/// --database and --skip-database of import.
void add_database_options(CLI::App& import, import_arguments& out);

/// The options of import for DynamoDB's exports. After its other options, which
/// they exclude.
void add_table_options(CLI::App& command, import_arguments& out);
/// Throws CLI::ValidationError.
void check_table_import(table_import_options& given,
                        const network::tls_files& tls);

/// The option `name`, such as "--from", and those for its region, key and TLS,
/// such as "--from-region". With "--endpoint-url", they are "--region" and so
/// on. Returns the option `name`.
CLI::Option* add_endpoint_options(CLI::App& command, const std::string& name,
                                  const std::string& help,
                                  endpoint_options& out);

void add_copy_table(CLI::App& app, table_copy_arguments& out);
void add_trigger(CLI::App& app, trigger_arguments& out);

/// The options of export for a DynamoDB table. After its other options, which
/// they exclude.
void add_table_export_options(CLI::App& command, table_export_arguments& out);

void add_user_command(CLI::App& app, options& out);

/// certs, describe and apply.
void add_description_commands(CLI::App& app, options& out);

void add_settings_command(CLI::App& app, options& out);

/// Makes the help list the commands by task. After all commands were added.
void group_commands(CLI::App& app);

void add_moves(CLI::App& app, options& out);

/// backup, restore and verify.
void add_backups(CLI::App& app, options& out);

/// --backup, which it returns, and the options that select and open a backup.
CLI::Option* add_backup_source(CLI::App& command, location_arguments& location,
                               choice_arguments& choice);

void add_changes(CLI::App& app, options& out);

void add_watch(CLI::App& app, options& out);

void add_top(CLI::App& app, options& out);

void add_autoscale(CLI::App& app, options& out);
void add_balance(CLI::App& app, options& out);

void add_upgrade(CLI::App& app, options& out);

/// `covey help get` as `covey get --help`, and `covey version`.
std::vector<const char*> as_options(int argc, const char* const* argv);

/// Names the first word that should be a command and is none, and the command
/// that may be meant; empty if there is no such word.
std::string unknown_command(const CLI::App& app,
                            const std::vector<const char*>& argv);

} // namespace covey::client
