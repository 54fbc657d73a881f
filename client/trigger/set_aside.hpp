// Stores the records that a function keeps failing on.

#pragma once

#include "covey/client/dynamodb/dynamodb_connection.hpp"
#include "covey/client/trigger/trigger_arguments.hpp"
#include "covey/core/dynamodb/trigger/delivery_queue.hpp"

namespace covey::client {

/// Creates the file or table, if `given` names one. Throws a `tool_error`.
void prepare_set_aside(const trigger_arguments& given,
                       dynamodb_connection& link);

/// Returns an empty string once the record is durable, and otherwise the cause.
/// Threads may call it concurrently, each with its own `link`.
std::string set_aside(const trigger_arguments& given, dynamodb_connection& link,
                      const core::dynamodb::delivery_job& job);

} // namespace covey::client
