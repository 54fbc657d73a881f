// Stream records in the JSON that AWS Lambda passes to a function.

#pragma once

#include "covey/core/dynamodb/values/json_value.hpp"

namespace covey::core::dynamodb {

struct event_record {
  std::string sequence_number;
  /// ApproximateCreationDateTime, since 1970.
  uint64_t time_ms = 0;
  /// An element of the event's `Records`.
  std::string json;
};

/// `record` is an element of a reply to GetRecords. Throws an `api_error` if it
/// is malformed.
event_record event_record_of(json_value record, std::string_view stream_arn);

} // namespace covey::core::dynamodb
