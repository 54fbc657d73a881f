// How a record that is set aside is stored in a file or a table.

#pragma once

#include "covey/core/dynamodb/trigger/checkpoint.hpp"

namespace covey::core::dynamodb {

/// The sort key of the table for failed records.
inline constexpr std::string_view failed_record_key_name = "record";

/// One line of JSON, with its line ending. `trigger` is "TABLE/NAME".
std::string failed_record_line(std::string_view trigger,
                               const delivery_job& job);

/// Requests of PutItem, which may be repeated. An event can be larger than an
/// item, so its text is cut into parts.
std::vector<std::string> failed_record_requests(std::string_view table,
                                                std::string_view trigger,
                                                const delivery_job& job);

} // namespace covey::core::dynamodb
