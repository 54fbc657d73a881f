// covey import, for DynamoDB's JSON exports.

#pragma once

#include "covey/client/import/import_arguments.hpp"

namespace covey::client {

/// Uses only the DynamoDB port. Returns the exit code.
int import_table(const import_arguments& opts);

} // namespace covey::client
