// covey copy-table: moves a DynamoDB table to another endpoint while it serves.

#pragma once

#include "covey/client/dynamodb/table_copy_arguments.hpp"

namespace covey::client {

/// Returns the exit code.
int copy_table(const table_copy_arguments& opts);

} // namespace covey::client
