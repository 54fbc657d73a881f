// The setting of contributor insights, which covey stores but does not act on.

#pragma once

#include "covey/core/dynamodb/api/tables/table_settings.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

/// What a request says beyond the table's name.
struct insights_request {
  /// Empty for the table.
  std::string index{};
  /// Nothing: disabled.
  std::optional<insights_mode> mode{};
};

/// Reads DescribeContributorInsights, which has only the `index`.
insights_request read_insights_target(json_value request);
/// Reads UpdateContributorInsights.
insights_request read_insights_update(json_value request);

// These throw a ResourceNotFoundException for a missing index.

void change_insights(table_record& table, const insights_request& x,
                     uint64_t now_ms);
/// Writes the members of a response. DynamoDB's response to an update shows the
/// change as still in progress.
void write_insights(json_writer& out, const table_record& table,
                    const std::string& index, bool is_update);

} // namespace covey::core::dynamodb
