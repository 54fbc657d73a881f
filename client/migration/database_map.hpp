// Which keyspace stands for which database of Redis.

#pragma once

#include "covey/client/command/options.hpp"
#include "covey/client/migration/import_report.hpp"

namespace covey::client {

class database_map {
public:
  /// `opts` outlives this object.
  database_map(const options& opts, wire::StatusReply status)
    : opts_(opts), status_(std::move(status)) {}

  bool is_skipped(uint64_t database) const;
  /// Null if the database has no keyspace, which stops the import.
  const wire::KeyspaceStatus* require(uint64_t database,
                                      import_report& report) const;
  /// The databases that have a keyspace and are not skipped.
  std::map<uint64_t, const wire::KeyspaceStatus*> all() const;
  /// Equal for equal options. It has no spaces.
  std::string to_string() const;

private:
  /// Empty if the options give the database no keyspace.
  std::string name_of(uint64_t database) const;

  const options& opts_;
  wire::StatusReply status_;
};

/// Nothing, after a line on stderr, if the cluster cannot be described.
std::optional<database_map> map_databases(const options& opts, client& kv,
                                          int& exit_code);

} // namespace covey::client
