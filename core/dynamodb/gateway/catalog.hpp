// One worker's access to the catalog of tables.

#pragma once

#include "covey/core/dynamodb/gateway/calls.hpp"
#include "covey/core/dynamodb/rows/catalog_rows.hpp"

#include <unordered_map>

namespace covey::core::dynamodb {

/// Keeps the last record that it has read for each name, from whichever
/// replica. That record may be outdated: partitions refuse the calls of an old
/// schema, and `eventual_reads` reads the record again.
class catalog {
public:
  /// Null if there is no such table.
  using table_handler = std::function<void(const table_ptr&)>;
  /// Returns false if nothing is to be stored. It must not throw.
  using record_edit = std::function<bool(table_record&)>;

  explicit catalog(store& data) : data_(data) {}

  table_ptr cached(const std::string& name) const;
  /// Asks the leader.
  void load(const std::string& name, table_handler done,
            const failure_handler& on_failure);
  /// Asks a nearby replica, if the keyspace allows stale reads. Asks the leader
  /// if the replica lacks the table, or has an older record than this node has
  /// seen. A result of null is therefore never stale.
  void load_nearby(const std::string& name, table_handler done,
                   const failure_handler& on_failure);
  /// Also finds deleted tables. With a `holder` other than 0, it finds the
  /// table only if that has jobs, and the holder has got their lease.
  void load(uint32_t id, uint64_t holder, const table_handler& done,
            const failure_handler& on_failure);
  /// Stores `x` as the revision after its own.
  void save(table_record x,
            std::function<void(catalog_verdict, const table_ptr&)> done,
            failure_handler on_failure);
  /// Edits the table's newest record until no other change comes between.
  void update(uint32_t id, record_edit edit, table_handler done,
              const failure_handler& on_failure);

  /// Runs calls for these tables, and installs a schema where a leader lacks
  /// it. Fails with `refusal::outdated` if the catalog has another version.
  void run(std::vector<store_call> calls, std::vector<table_ptr> tables,
           bool writes, request_id request,
           std::function<void(store_result)> done);

private:
  struct pending_calls;
  struct found_record;

  found_record read_found(byte_reader reply) const;
  /// Runs a call that finds a record. Before any leader can get the table's
  /// schema, it replaces a stream whose history has gone back.
  void find(const store_call& call, const table_handler& done,
            const failure_handler& on_failure);
  void remember(const table_ptr& x);
  void send(const std::shared_ptr<pending_calls>& x);
  void install_schema(const std::shared_ptr<pending_calls>& x,
                      std::string_view refusal);

  store& data_;
  std::unordered_map<std::string, table_ptr> by_name_;
};

} // namespace covey::core::dynamodb
