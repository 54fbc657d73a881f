// The change of a table's regions that a request asks for.

#pragma once

#include "covey/core/dynamodb/api/tables/global_table.hpp"
#include "covey/core/dynamodb/api/tables/table_parameters.hpp"

namespace covey::core::dynamodb {

struct replica_action {
  enum class kind : uint8_t { create, update, remove };

  kind what = kind::create;
  bool is_for_witness = false;
  std::string region{};
  table_replica overrides{};
};

struct replica_update {
  /// Each names another region.
  std::vector<replica_action> actions{};
  /// MultiRegionConsistency, if it is given.
  std::optional<bool> is_strong{};
};

/// Reads ReplicaUpdates, GlobalTableWitnessUpdates and MultiRegionConsistency.
/// Throws the errors that do not depend on the table.
replica_update read_replica_update(json_value request);
/// Throws the others. `region` is the caller's.
void apply_replica_update(table_record& table, const replica_update& update,
                          const std::string& region, const store& data);

/// Each region of a global table has its own deletion protection, which is
/// then taken out of `options`, and may override other options.
void apply_replica_options(table_record& table, const std::string& region,
                           table_options& options);
/// New read units for a global index replace the region's override.
void apply_replica_index_update(table_record& table, const std::string& region,
                                const std::string& index,
                                const capacity_request& wanted);
/// A later index of that name must not inherit the settings of a deleted one.
void remove_index_from_replicas(table_record& table, const std::string& index);

} // namespace covey::core::dynamodb
