// The contents of `table_record::replicas`. The keyspace replicates all its
// tables alike, so these regions only describe a table.

#pragma once

#include "covey/core/dynamodb/api/tables/table_settings.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

/// Read units. 0: the region has those of the table or index.
struct throughput_override {
  int64_t provisioned = 0;
  int64_t on_demand = 0;
};

/// What DynamoDB never copies from one replica to another.
struct regional_settings {
  /// Without those that configure covey, which apply to the whole table.
  tag_map tags{};
  insights_map insights{};
  /// As in `table_record`.
  uint64_t recoverable_since_ms = 0;
  uint64_t recovery_days = 0;
};

/// What a region overrides.
struct table_replica {
  bool is_protected = false;
  /// Empty: that of the table.
  std::string kms_key{};
  std::string table_class{};
  throughput_override throughput{};
  std::map<std::string, throughput_override> index_throughput{};
  /// Nothing: the region has the table's, as do regions without a replica. That
  /// holds for the first region and for replicas of release 0.5 until their
  /// first change.
  std::optional<regional_settings> own{};
};

struct global_table {
  /// As the client has declared it. The table behaves the same either way.
  bool is_strong = false;
  /// Empty if there is none.
  std::string witness{};
  std::map<std::string, table_replica> replicas{};

  /// Otherwise the clients of that region see an ordinary table.
  bool has_replica_outside(const std::string& region) const {
    return replicas.size() > replicas.count(region);
  }
};

std::string encode(const global_table& x);
/// No bytes give no replicas. Throws an InternalServerError for damaged bytes.
global_table decode_global_table(std::string_view bytes);

/// The table's settings with the overrides of the region.
table_settings settings_in_region(const table_record& table,
                                  const std::string& region);

/// The table as the clients of that region see it: with those settings, and
/// with the region's point-in-time recovery.
table_record table_in_region(const table_record& table,
                             const std::string& region);
/// Applies an `edit` of tags, insights or recovery to that view of the table.
void edit_in_region(table_record& table, const std::string& region,
                    const std::function<void(table_record&)>& edit);

/// Writes the members that a TableDescription has only for a global table. As
/// in DynamoDB, they omit the caller's own `region`.
void write_replicas(json_writer& out, const table_record& table,
                    const std::string& region, const store& data);

} // namespace covey::core::dynamodb
