// The table of operations in docs/reference/dynamodb.md.

#pragma once

#include <string>

namespace covey::runtime {

/// Markdown, made from the tables that dispatch requests.
std::string dynamodb_operations_reference();

} // namespace covey::runtime
