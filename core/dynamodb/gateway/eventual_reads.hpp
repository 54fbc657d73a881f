// Reads that a nearby replica may serve (docs/internals/design/dynamodb.md).

#pragma once

#include "covey/core/dynamodb/gateway/catalog.hpp"

#include <unordered_map>

namespace covey::core::dynamodb {

/// Only leaders learn that a schema has changed. Beside a read at a replica,
/// the gateway therefore reads the table's record again from a nearby replica.
class eventual_reads {
public:
  /// Further reads need no check for this long.
  static constexpr uint64_t trust_ms = 50;

  eventual_reads(store& data, catalog& tables)
    : data_(data), catalog_(tables) {}

  /// Runs a call that was built from `table`, but needs no schema at the
  /// partition. Fails with `refusal::outdated` if the catalog has another
  /// version.
  void run(store_call call, const table_record& table,
           std::function<void(store_result)> done);

private:
  struct checked_read;

  struct table_state {
    uint64_t version = 0;
    /// The `store::catalog_changes` before the check.
    uint32_t changes = 0;

    bool operator==(const table_state& x) const {
      return version == x.version && changes == x.changes;
    }
  };
  struct version_check {
    table_state state;
    std::vector<std::shared_ptr<checked_read>> reads;
  };
  struct known_table {
    table_state confirmed;
    uint64_t trusted_until_ms = 0;
    /// The latest check, while it is in flight. Further reads share it.
    std::weak_ptr<version_check> check;
  };

  void check(const table_record& table, table_state state,
             std::shared_ptr<checked_read> read);

  store& data_;
  catalog& catalog_;
  std::unordered_map<uint32_t, known_table> tables_;
};

} // namespace covey::core::dynamodb
