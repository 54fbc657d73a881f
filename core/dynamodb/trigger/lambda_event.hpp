// Stream records in the JSON that AWS Lambda passes to a function.

#pragma once

#include "covey/core/dynamodb/client/stream_messages.hpp"

namespace covey::core::dynamodb {

/// Turns the `json` of each record into an element of an event's `Records`.
void convert_for_lambda(std::vector<received_record>& records,
                        std::string_view stream_arn);

} // namespace covey::core::dynamodb
