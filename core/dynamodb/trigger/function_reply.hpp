// What a function's HTTP response says about a batch of stream records.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace covey::core::dynamodb {

struct function_response {
  /// 0 if no complete response arrived.
  long status = 0;
  /// The function may have received the request.
  bool was_sent = false;
  /// The response has the header X-Amz-Function-Error.
  bool has_error_header = false;
  /// Without a status, the cause.
  std::string body{};
};

struct batch_outcome {
  enum class kind {
    success,
    /// The function has named the records that failed.
    partial,
    /// The function has failed, and any record may be the cause.
    failure,
    /// The function has not run, so no record is at fault.
    unavailable,
  };

  kind what = kind::success;
  /// How many records at the front of the batch are delivered.
  size_t delivered = 0;
  /// One printable line. Empty for a success.
  std::string cause{};
};

/// Follows "Configuring partial batch response with DynamoDB and Lambda" in
/// AWS's Lambda guide. `sequence_numbers` are those of the batch, in order.
batch_outcome outcome_of(const function_response& response,
                         const std::vector<std::string>& sequence_numbers);

} // namespace covey::core::dynamodb
