// The lists of commands in the reference pages of the DynamoDB and Memcached
// ports, as Markdown tables. They come from the tables that dispatch requests.

#pragma once

#include <string>

namespace covey::runtime {

std::string dynamodb_operations_reference();

std::string memcached_commands_reference();

} // namespace covey::runtime
