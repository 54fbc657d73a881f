// The arguments of covey backup, restore and verify.

#pragma once

#include "covey/client/common/common_arguments.hpp"

#include <cstdint>
#include <string>

namespace covey::client {

struct s3_options {
  /// Empty members are taken from the environment.
  std::string endpoint;
  std::string region;
  std::string credentials_file;
  /// The endpoint's host names the bucket, so paths do not.
  bool is_virtual_host = false;
  /// "AES256", "aws:kms" or the ID of a KMS key. Empty: as the bucket says.
  std::string server_encryption;
};

/// Where the backups are stored.
struct location_arguments {
  /// A path, or s3://BUCKET/PREFIX.
  std::string directory;
  s3_options s3;
  /// Empty if the backups are not encrypted.
  std::string encryption_key;
};

/// Which backup or restore point to read.
struct choice_arguments {
  /// A backup's ID, a time, an age or point:NUMBER. If this is empty, restore
  /// reads the newest backup, and verify reads all backups.
  std::string at;
  /// Whether restore was given --at, even with an empty value.
  bool has_at = false;
  /// Leave out the damaged parts of the backup instead of failing.
  bool skips_damage = false;
  /// Take the point before a gap instead of failing.
  bool accepts_earlier = false;
  /// Ignore the backup's description.
  bool is_data_only = false;
};

struct backup_arguments : common_arguments {
  location_arguments location;
  /// Take a full backup even if an incremental one is possible.
  bool full = false;
  uint32_t rate_mb_per_s = 20;
  /// Encrypts the users' secrets. Without a key, the secrets are left out.
  std::string secrets_key;
  /// Only tell the cluster to expect no more points.
  bool unfollows = false;

  /// Run as an archiver. The remaining members apply only to an archiver.
  bool follows = false;
  /// The shortest time between the points of a keyspace.
  uint64_t interval_s = 10;
  /// The same for a leaderless keyspace, or 0 if --scan-every was not given.
  uint64_t scan_interval_s = 0;
  /// How long points stay restorable, or 0 if --keep was not given.
  uint64_t keep_s = 0;
  /// All content is compared with the cluster within this time.
  uint64_t compare_interval_s = 604'800;
  /// The memory for the changed keys of one keyspace.
  uint32_t memory_mb = 256;
};

struct restore_arguments : common_arguments {
  location_arguments location;
  choice_arguments choice;
  /// The new name of the keyspace or table. Empty keeps the saved name.
  std::string as;
  /// The replication of created keyspaces. Empty keeps the saved replication.
  std::string replication;
  size_t in_flight = default_in_flight;
  /// --continue: resume an interrupted restore.
  bool go_on = false;
  /// Accept a keyspace that is in use, and add the keys that it lacks.
  bool adds_missing_keys = false;

  /// Decrypts the users' secrets. Without a key, the secrets are left out.
  std::string secrets_key;
  /// Apply the description even to a cluster that is in use.
  bool with_description = false;

  // At most one of these three modes is set.
  /// The only DynamoDB table to restore.
  std::string table;
  /// Make the cluster a standby, and keep applying new points.
  bool follows = false;
  /// Apply the newest point to a standby, and admit clients.
  bool promotes = false;
};

struct verify_arguments : common_arguments {
  location_arguments location;
  choice_arguments choice;
  /// List the backups without reading their data files.
  bool only_lists = false;
};

} // namespace covey::client
