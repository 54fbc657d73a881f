// The record and the keys of a table that a restore creates.

#pragma once

#include "covey/core/dynamodb/gateway/table_record.hpp"

#include <functional>

namespace covey::core::dynamodb {

/// The table before `plan_creation`. As in DynamoDB, it has the source's keys,
/// indexes and capacity, but no TTL, stream, tags, insights, replicas or
/// protection.
table_record restored_table(const table_record& source, std::string name,
                            uint64_t time_ms);

/// Passes the keys and values that hold an item in the table `target` to `add`:
/// the item itself, and its index entries. `value` is as another table stored
/// it.
void for_each_key_of_item(
  const table_schema& target, std::string_view value, uint64_t now_ms,
  const std::function<void(std::string, std::string)>& add);

} // namespace covey::core::dynamodb
