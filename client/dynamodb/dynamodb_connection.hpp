// A blocking client of the DynamoDB port.

#pragma once

#include "covey/client/common/retries.hpp"
#include "covey/client/migration/blocking_connection.hpp"
#include "covey/core/dynamodb/client/http_messages.hpp"

namespace covey::client {

struct dynamodb_endpoint {
  node_address address;
  /// Null: plaintext.
  network::tls_context_ptr tls{};
  core::access_key key{};
  /// Bounds each wait for the port.
  std::chrono::milliseconds timeout{};

  /// A minute with the default timeout, which outlasts the restart of a node.
  retry_schedule retries() const {
    return retry_schedule{12 * timeout};
  }
};

struct dynamodb_response {
  enum class kind {
    success,
    /// No response arrived.
    lost,
    /// The port is overloaded or unavailable.
    transient,
    /// A retry would get the same error.
    refused,
  };

  kind what = kind::lost;
  /// The body of a success, and otherwise the cause.
  std::string text{};
  /// Of an error of the API, such as "ValidationException".
  std::string error_type{};
};

class dynamodb_connection {
public:
  explicit dynamodb_connection(const dynamodb_endpoint& to);

  /// Retries transient errors. Retries after a lost response only if the port
  /// `is_confirmed`, because the URL may be wrong. All attempts apply once.
  dynamodb_response call(std::string_view operation, std::string_view body,
                         retry_schedule& retries, bool is_confirmed);

private:
  /// Makes one attempt, and connects first if necessary.
  dynamodb_response send(const core::dynamodb::client_request& request);

  dynamodb_endpoint to_;
  blocking_connection link_;
  core::dynamodb::request_signer signer_;
};

} // namespace covey::client
