// Applies the quotas of tables to one request (docs/internals/design/usage.md).

#pragma once

#include "covey/core/base/error_code.hpp"
#include "covey/core/dynamodb/gateway/table_quotas.hpp"
#include "covey/core/dynamodb/rows/item_requests.hpp"

namespace covey::core::dynamodb {

class request_quotas {
public:
  /// Null: tables have no quotas.
  explicit request_quotas(table_quotas* tables) : tables_(tables) {}

  /// The failure, if the table's rate quota refuses the request. A request
  /// counts once for each table, and later calls repeat the first result.
  std::optional<request_failure> charge(const table_record& table);
  /// Whether the write may add data to a table that is full.
  bool lacks_room(const table_record& table, const item_write& write) const;
  /// Counts that a leader has refused such a write, and returns the failure.
  request_failure reject_for_size(const table_record& table);

private:
  table_quotas* tables_;
  /// The ID of each charged table, and whether it has admitted the request.
  std::vector<std::pair<uint32_t, bool>> charged_;
};

} // namespace covey::core::dynamodb
