// Which keyspace stands for which database of Redis.

#pragma once

#include "covey/client/import/import_arguments.hpp"
#include "covey/client/migration/import_report.hpp"
#include "covey/core/cluster/ring/eviction_policy.hpp"
#include "covey/core/redis/migration/database_mapping.hpp"

namespace covey::client {

inline bool evicts_keys(const wire::KeyspaceStatus& x) {
  return x.quota().max_mb() != 0 && x.has_eviction()
         && x.eviction() != core::eviction_policy_names.front();
}

class database_map {
public:
  using mapping = core::migration::database_mapping;

  database_map(mapping names, wire::StatusReply status)
    : names_(std::move(names)), status_(std::move(status)) {}

  const mapping& names() const {
    return names_;
  }
  /// The map of the same cluster under other options.
  database_map with(mapping other) const {
    return {std::move(other), status_};
  }
  bool is_skipped(uint64_t database) const {
    return names_.skipped.count(database) > 0;
  }
  /// Null if the database has no keyspace, which stops the import.
  const wire::KeyspaceStatus* require(uint64_t database,
                                      import_report& report) const;
  /// The databases that have a keyspace and are not skipped.
  std::map<uint64_t, const wire::KeyspaceStatus*> all() const;

private:
  mapping names_;
  wire::StatusReply status_;
};

/// Nothing, after a line on stderr, if the cluster cannot be described.
std::optional<database_map> map_databases(const import_arguments& opts,
                                          client& kv, int& exit_code);

} // namespace covey::client
