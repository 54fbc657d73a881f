// The tables that a trigger creates for itself.

#pragma once

#include "covey/client/dynamodb/dynamodb_connection.hpp"

namespace covey::client {

/// Creates the table unless it exists, and waits until it can be used. `keys`
/// are the names of its string keys, and `option` has named it. Throws a
/// `tool_error`, also if the table has other keys.
void prepare_own_table(dynamodb_connection& link, const std::string& table,
                       const std::vector<std::string_view>& keys,
                       const std::string& option);

} // namespace covey::client
