// What the covey command was asked to do.

#pragma once

#include "covey/client/common/cluster_options.hpp"
#include "covey/core/base/build.hpp"
#include "covey/core/cluster/access/access_policy.hpp"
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

/// Of an import from a server or from append-only files.
struct migration_options {
  /// One for each node; the last one is also that of all further nodes.
  std::vector<uint16_t> redis_ports;
  bool follows = false;
  bool finishes = false;
  bool verifies = false;
  bool may_resync = false;
  /// The user knows that the source has only a part of a Redis Cluster.
  bool is_one_shard = false;
  /// Use SCAN and keyspace notifications even if the source allows PSYNC.
  bool scans = false;
  network::tls_files source_tls;
};

/// Of an import of DynamoDB's exports.
struct table_import_options {
  /// Empty for any other import.
  std::string table;
  /// Of the DynamoDB port. The next two members are its parts.
  std::string url;
  node_address address;
  bool uses_tls = false;
  /// Empty if the environment has none.
  core::access_key key;
  /// Beside `options::file`.
  std::vector<std::string> more_paths;
};

struct changes_options {
  /// oldest, now or scan.
  std::string from;
  std::string cursor_file;
  bool follows = false;
};

struct certs_options {
  /// As on the command line.
  std::vector<std::string> nodes;
  std::vector<std::string> clients;
  std::vector<std::string> hosts;
};

struct apply_options {
  bool is_dry_run = false;
  bool prunes = false;
  bool deletes_data = false;
  uint32_t wait_s = 60;
};

struct s3_options {
  /// Empty members are taken from the environment.
  std::string endpoint;
  std::string region;
  std::string credentials_file;
  /// The endpoint's host names the bucket, so paths do not.
  bool is_virtual_host = false;
};

/// Of backup, restore and verify.
struct archive_options {
  s3_options s3;
  /// Empty: the backups are not encrypted.
  std::string encryption_key;
  bool follows = false;
  bool unfollows = false;
  bool promotes = false;
  bool only_lists = false;
  uint64_t interval_s = 10;
  uint64_t scan_interval_s = 86'400;
  /// 0: not given.
  uint64_t keep_s = 0;
  /// Even if its value is empty.
  bool has_at = false;
  uint32_t memory_mb = 256;
  /// The only DynamoDB table to restore.
  std::string table;
};

struct options : cluster_options {
  bool json = false;
  std::string client_name;
  std::string command;
  /// Empty for `ring` without KEY.
  std::string key;
  std::string value;
  bool value_from_stdin = false;
  // import, export and transact only.
  std::string file;
  // import only.
  size_t in_flight = 512;
  std::string ack_log;
  std::string skip_acked;
  std::string rejects;
  bool overwrite = false;
  /// Of an RDB file: the keyspace of each Redis database.
  std::map<uint64_t, std::string> databases;
  std::vector<uint64_t> skipped_databases;
  migration_options migration;
  table_import_options table_import;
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
  /// empty and remove: --yes was given.
  bool is_sure = false;
  // decommission, remove, weight, cancel and accept-loss; `no_wait` also
  // import.
  wire::MemberRequest member_change;
  bool no_wait = false;
  // user only. With `value_from_stdin`, the password is still to be read.
  // A new access key is still empty.
  wire::UserRequest user_change;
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
  // backup, restore and verify only.
  std::string directory;
  /// --keyspace was given: else it is about all of them.
  bool keyspace_given = false;
  /// backup: a whole one, not what has changed since the one before.
  bool full = false;
  // backup only.
  uint32_t rate_mb_per_s = 20;
  /// restore and verify: which backup; empty: the newest, or all.
  std::string at;
  /// restore: another name for the keyspace, and another replication for those
  /// that it adds.
  std::string as;
  std::string replication;
  /// restore and convert: into a keyspace that has keys.
  bool go_on = false;
  /// restore: damaged parts of the backup are left out.
  bool skips_damage = false;
  // autoscale only.
  scaling_options scaling;
  changes_options changes;
  certs_options certs;
  apply_options apply;
  /// backup and restore: encrypts the users' secrets. Empty: they are left out.
  std::string secrets_key;
  /// restore: ignores the backup's description.
  bool is_data_only = false;
  /// restore: applies the description even to a cluster that is in use.
  bool with_description = false;
  archive_options archive;
};

/// Parses the command line. An exit code if there is nothing left to do: the
/// help or the version was printed (0), or what is wrong with it (2).
std::variant<options, int> parse_options(int argc, const char* const* argv);

} // namespace covey::client
