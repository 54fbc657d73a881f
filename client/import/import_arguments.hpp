// The arguments of covey import.

#pragma once

#include "covey/client/common/common_arguments.hpp"
#include "covey/core/cluster/access/access_policy.hpp"

#include <map>
#include <string>
#include <vector>

namespace covey::client {

/// Of an import from a server or from append-only files.
struct migration_options {
  /// One for each node; the last one is also that of all further nodes.
  std::vector<uint16_t> redis_ports;
  bool follows = false;
  bool finishes = false;
  /// With `finishes`: end the import without contacting the server.
  bool no_wait = false;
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
  /// Of the DynamoDB port.
  std::string url;
  /// Empty if the environment has none.
  core::access_key key;
  /// The paths that follow `import_arguments::file`.
  std::vector<std::string> more_paths;
};

struct import_arguments : common_arguments {
  /// The source: a file, a directory, a server's URL, or "-" for stdin.
  std::string file;
  size_t in_flight = default_in_flight;
  /// Replace the values that a key already has.
  bool overwrite = false;

  // These paths apply only to JSON Lines, and are empty if not given.
  /// The log to which acknowledged records are appended.
  std::string ack_log;
  /// The log of an earlier import, whose records are skipped.
  std::string skip_acked;
  /// The file that receives the rejected records.
  std::string rejects;

  /// The keyspace of each Redis database that --database names.
  std::map<uint64_t, std::string> databases;
  std::vector<uint64_t> skipped_databases;
  migration_options migration;
  table_import_options table_import;
};

} // namespace covey::client
