// `covey trigger`, which calls a function for the changes of a DynamoDB table.

#pragma once

#include "covey/client/trigger/trigger_arguments.hpp"

namespace covey::client {

/// Returns the exit code.
int run_trigger(const trigger_arguments& arguments);

} // namespace covey::client
