// What the covey command was asked to do.

#pragma once

#include "covey/client/archive/archive_arguments.hpp"
#include "covey/client/common/common_arguments.hpp"
#include "covey/client/dynamodb/table_copy_arguments.hpp"
#include "covey/client/dynamodb/table_export_arguments.hpp"
#include "covey/client/import/import_arguments.hpp"
#include "covey/client/trigger/trigger_arguments.hpp"
#include "covey/core/base/build.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/cluster/scaling/scaling_advice.hpp"

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace covey::client {

inline constexpr const char* version = core::build_version;

struct scaling_options {
  /// plan, status, pause or resume.
  std::string action;
  core::scaling_goals goals;
};

struct changes_options {
  /// oldest, now or scan.
  std::string from;
  std::string cursor_file;
  bool follows = false;
};

struct certs_options {
  std::string directory;
  /// As on the command line.
  std::vector<std::string> nodes;
  std::vector<std::string> clients;
  std::vector<std::string> hosts;
  std::vector<std::string> dropped_hosts;
  bool renews = false;
  /// Of --renew-ca: begin, switch, finish, or empty.
  std::string authority_step;
};

struct apply_options {
  bool is_dry_run = false;
  bool prunes = false;
  /// A dry run whose exit code says whether there are differences.
  bool checks = false;
  uint32_t wait_s = 60;
};

struct upgrade_options {
  /// The subcommand is finish. Otherwise only the state is shown.
  bool finishes = false;
  bool is_dry_run = false;
  /// Empty: the newest release that a member runs.
  std::string release;
  uint32_t wait_s = 0;
};

struct top_options {
  bool is_once = false;
  /// Of `core::top_group_names`. Empty: all.
  std::vector<std::string> groups;
  /// execution, waiting or requests.
  std::string order = "execution";
  /// Of the rows of each group. 0: not given.
  uint32_t limit = 0;
};

/// The whole command line. Only client/command uses this type; the folders
/// below take `common_arguments` or the arguments of one subcommand.
struct options : common_arguments {
  std::string client_name;
  /// Empty for `ring` without KEY.
  std::string key;
  std::string value;
  bool value_from_stdin = false;
  // apply, export and transact only.
  std::string file;
  // export, keys, count and changes only.
  std::string prefix;
  // keys and export only; nothing: all.
  std::optional<uint64_t> limit;
  /// Set by --from, --to and --reverse. It has no limit.
  std::optional<key_range> range;
  // put only: write only where the key has no value, or this one.
  bool if_absent = false;
  std::optional<std::string> if_equal;
  // put and delete only.
  std::optional<key_version> if_version;
  // increment, counter add and map increment only.
  int64_t by = 1;
  /// Of the commands for sets and maps: the words after the key.
  std::vector<std::string> elements;
  /// Of counter and map: the subcommand.
  std::string verb;
  // delete only: beside the first.
  std::vector<std::string> more_keys;
  // keyspace only.
  wire::KeyspaceRequest change;
  /// convert: the keyspace to copy; `change` names the new one.
  std::string source;
  /// convert: --continue was given, so the new keyspace may have keys.
  bool go_on = false;
  /// --delete-data, or --yes of empty and remove.
  bool deletes_data = false;
  // decommission, remove, weight, cancel and accept-loss; `no_wait` also
  // keyspace.
  wire::MemberRequest member_change;
  bool no_wait = false;
  // user only. With `value_from_stdin`, the password is still to be read.
  // A new access key is still empty.
  wire::UserRequest user_change;
  /// settings only. An empty value removes the cluster's.
  std::map<std::string, std::string> settings;
  // settings, status and describe only.
  bool shows_all = false;
  // repair only. Last slot included.
  uint16_t first_slot = 0;
  uint16_t last_slot = core::slot_count - 1;
  // moves only. Nothing: only show; 0: as configured.
  std::optional<uint32_t> move_mb_per_s;
  // moves and watch only.
  bool only_given = false;
  // watch only.
  bool watch_once = false;
  // watch: 0: until it is interrupted. may-stop: how long to wait.
  uint32_t for_s = 0;
  uint32_t silence_ms = 1500;
  // autoscale only.
  scaling_options scaling;
  changes_options changes;
  certs_options certs;
  apply_options apply;
  upgrade_options upgrade;
  top_options top;
  // `parse_options` copies the common arguments into each of these.
  backup_arguments backup;
  restore_arguments restore;
  verify_arguments verify;
  import_arguments import;
  table_copy_arguments table_copy;
  table_export_arguments table_export;
  trigger_arguments trigger;
};

/// Parses the command line. An exit code if there is nothing left to do: the
/// help or the version was printed (0), or what is wrong with it (2).
std::variant<options, int> parse_options(int argc, const char* const* argv);

} // namespace covey::client
