// The change that an UpdateTable request asks for.

#pragma once

#include "covey/core/dynamodb/api/tables/key_definitions.hpp"
#include "covey/core/dynamodb/api/tables/replica_update.hpp"
#include "covey/core/dynamodb/api/tables/table_parameters.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

struct table_update {
  std::string table{};
  table_options options{};
  attribute_definitions definitions{};
  /// The actions on global indexes. Each names another index.
  std::vector<index_request> created{};
  std::vector<std::string> deleted{};
  std::map<std::string, capacity_request> updated{};
  replica_update replicas{};
};

/// Throws the errors that do not depend on the table.
table_update read_table_update(json_value request);
/// Throws the others. Unlike DynamoDB, it accepts any combination of options.
/// `region` is the caller's.
void apply_table_update(table_record& table, const table_update& update,
                        const std::string& region, const store& data);

} // namespace covey::core::dynamodb
