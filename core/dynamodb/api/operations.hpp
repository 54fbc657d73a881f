// The operations of the DynamoDB API.

#pragma once

#include "covey/core/dynamodb/gateway/exchange.hpp"

namespace covey::core::dynamodb {

/// Items, Query, Scan, batches and transactions.
std::vector<named_operation> item_operations();
/// Tables, tags, TTL and the settings that covey only stores.
std::vector<named_operation> table_operations();
/// The backups of tables.
std::vector<named_operation> backup_operations();
/// Point-in-time recovery, and both restores.
std::vector<named_operation> restore_operations();
/// Their target begins with DynamoDBStreams_20120810.
std::vector<named_operation> stream_operations();
std::vector<named_operation> partiql_operations();
/// Only covey has them.
std::vector<named_operation> trigger_operations();

} // namespace covey::core::dynamodb
