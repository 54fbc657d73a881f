// The tags of a table, including those that configure covey.

#pragma once

#include "covey/core/dynamodb/api/tables/table_settings.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

// These throw a ValidationException for an invalid tag, or for too many.

/// Reads the parameter Tags.
tag_map read_tags(json_value list);
/// Reads the parameter TagKeys.
std::vector<std::string> read_tag_keys(json_value list);
/// Also updates what the tags determine in the schema.
void change_tags(table_record& table, const tag_map& added,
                 const std::vector<std::string>& removed);

/// The number of shards of a stream that is enabled now.
uint32_t stream_shards(const tag_map& tags);
stream_limits stream_limits_of(const table_record& table);

} // namespace covey::core::dynamodb
