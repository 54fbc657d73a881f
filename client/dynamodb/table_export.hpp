// covey export --table: one DynamoDB table in the layout of AWS's exports.

#pragma once

#include "covey/client/dynamodb/table_export_arguments.hpp"

namespace covey::client {

/// Returns the exit code, which is 0 only for a complete export.
int export_table(const table_export_arguments& opts);

} // namespace covey::client
