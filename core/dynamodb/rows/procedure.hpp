// Runs the calls of the DynamoDB service at a partition's leader, or for an
// eventual read at any of its replicas.

#pragma once

#include "covey/core/values/procedure_table.hpp"

namespace covey::core::dynamodb {

/// The procedure that a `store` calls. Its one argument is that of the
/// `store_call`, and its reply is a bulk string.
inline constexpr std::string_view procedure_name = "dynamodb";

void add_procedures(procedure_table& table);

} // namespace covey::core::dynamodb
