// Reads and changes the catalog of tables.

#pragma once

#include "covey/core/dynamodb/gateway/exchange.hpp"
#include "covey/core/dynamodb/rows/call_format.hpp"

namespace covey::core::dynamodb {

// These use no cache, need no `with_tables`, and check no rights. They find
// only the tables of the caller's region. A failure ends the exchange.

using table_handler = std::function<void(const table_ptr&)>;

/// Asks the leader. Null if there is no such table.
void find_table(api_exchange& x, const std::string& name, table_handler done);
/// For operations that only describe the table: as `catalog::load_nearby`.
void find_table_nearby(api_exchange& x, const std::string& name,
                       const table_handler& done);

/// Selects the names that follow `after`.
struct name_query {
  std::string after;
  size_t limit = 0;
  std::function<bool(const std::string&)> accepts;
};

/// In order. A nearby replica provides them if the leader fails or is slow, and
/// the keyspace allows stale reads. `done` must end the exchange.
void list_table_names(
  api_exchange& x, const name_query& query,
  const std::function<void(const std::vector<std::string>&)>& done);

/// The tables that have `streams`, including deleted ones, in the order of
/// their IDs and without their `settings`. With a `name`, only those.
void list_stream_tables(api_exchange& x, const std::string& name,
                        std::function<void(std::vector<table_ptr>)> done);

/// `wanted` has a name, a schema and settings. The table is usable when `done`
/// is called. Fails with a ResourceInUseException or LimitExceededException, or
/// with a ValidationException if another region has the name.
void create_table(api_exchange& x, table_record wanted, table_handler done);

/// Applies `edit` to the table's newest record, again if another change comes
/// between. `edit` may throw. `done` gets the record as it was stored, or null
/// if there is no such table. By then all partitions use the new schema, and
/// the jobs of a small table have usually finished.
void alter_table(api_exchange& x, const std::string& name,
                 std::function<void(table_record&)> edit, table_handler done);

} // namespace covey::core::dynamodb
