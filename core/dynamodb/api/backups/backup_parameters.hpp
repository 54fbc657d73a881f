// The parameters and errors that the backup and restore operations share.

#pragma once

#include "covey/core/dynamodb/gateway/table_record.hpp"
#include "covey/core/dynamodb/values/constraints.hpp"

namespace covey::core::dynamodb {

struct backup_name {
  std::string table;
  std::string id;
};

backup_name read_backup_arn(const constraints::parameter& x);
/// Returns milliseconds since 1970.
uint64_t read_timestamp(json_value x);

api_error table_not_found(const std::string& name);
/// Throws unless the table exists and has all its items.
const table_record& active_table(const table_ptr& table,
                                 const std::string& name);

} // namespace covey::core::dynamodb
