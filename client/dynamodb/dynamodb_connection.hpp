// A blocking client of the DynamoDB and DynamoDB Streams APIs.

#pragma once

#include "covey/client/common/http_connection.hpp"
#include "covey/client/common/tool_error.hpp"
#include "covey/client/dynamodb/dynamodb_endpoint.hpp"

namespace covey::client {

struct dynamodb_response {
  enum class kind {
    success,
    /// No response arrived.
    lost,
    /// The certificate has another CA, or lacks the URL's host name.
    untrusted,
    /// The endpoint is overloaded or unavailable.
    transient,
    /// A retry would get the same error.
    refused,
  };

  kind what = kind::lost;
  /// The body of a success, and otherwise the cause.
  std::string text{};
  /// Of an error of the API, such as "ValidationException".
  std::string error_type{};
  /// The endpoint's time, rounded down to a second. If the response does not
  /// have it, this machine's.
  uint64_t date_ms = 0;

  bool ok() const {
    return what == kind::success;
  }
};

/// Of a response that is no success.
tool_error error_of(const dynamodb_endpoint& from, std::string_view operation,
                    const dynamodb_response& x);

/// For one thread at a time. It keeps its connection open, and follows no
/// redirects. Only AWS is reached through the environment's proxy.
class dynamodb_connection {
public:
  /// Once `is_stopped` is true, calls end within a second and are not retried.
  explicit dynamodb_connection(dynamodb_endpoint to,
                               std::function<bool()> is_stopped
                               = was_interrupted);

  /// Retries transient errors. Retries after a lost response only if the
  /// endpoint `is_confirmed`, because the URL may be wrong. covey applies all
  /// attempts once.
  dynamodb_response call(std::string_view operation, std::string_view body,
                         retry_schedule& retries, bool is_confirmed);
  /// With the endpoint's retries.
  dynamodb_response call(std::string_view operation, std::string_view body);
  /// Likewise, but throws a `tool_error` unless the call succeeds.
  dynamodb_response require(std::string_view operation, std::string_view body);

  const dynamodb_endpoint& endpoint() const {
    return to_;
  }

private:
  /// Makes one attempt at the current URL.
  dynamodb_response send(std::string_view operation, std::string_view body,
                         std::vector<std::string> headers);

  dynamodb_endpoint to_;
  std::function<bool()> is_stopped_;
  http_connection link_;
  size_t current_url_ = 0;
};

} // namespace covey::client
