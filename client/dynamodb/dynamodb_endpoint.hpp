// Where a client of the DynamoDB API connects, and as whom.

#pragma once

#include "covey/client/archive/s3_credentials.hpp"
#include "covey/client/common/cluster_options.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/client/dynamodb/endpoint_options.hpp"

#include <atomic>

namespace covey::client {

struct dynamodb_endpoint {
  /// At least one.
  std::vector<std::string> urls{};
  /// Empty: `urls` also serve the Streams API.
  std::string streams_url{};
  std::string region{};
  bool is_aws = false;
  network::tls_files tls{};
  /// Null: requests are not signed.
  std::shared_ptr<credential_source> credentials{};
  /// Bounds each wait for the endpoint.
  std::chrono::milliseconds timeout{};
  /// Bounds the retries of one call.
  std::chrono::milliseconds retry_limit{};
  /// May be set. Gets the cause every few seconds while a call is retried, on
  /// the thread of the call.
  std::function<void(const std::string&)> on_retries{};
  /// The index of the URL at which calls begin. Copies share it, so that one
  /// connection's wait for a hung node spares all others theirs.
  std::shared_ptr<std::atomic<size_t>> first_url
    = std::make_shared<std::atomic<size_t>>(0);
  /// Whether any call has succeeded. Copies share it.
  std::shared_ptr<std::atomic<bool>> has_served
    = std::make_shared<std::atomic<bool>>(false);

  retry_schedule retries() const {
    return retry_schedule{retry_limit};
  }
};

/// The region that the option, the URL or a named profile gives to this very
/// endpoint, or an empty text.
std::string own_region(const endpoint_options& given);

/// Applies the defaults of AWS's tools, and the command's global options for
/// TLS and timeouts. Only AWS itself requires an access key. Throws
/// `tool_error`.
dynamodb_endpoint resolve_endpoint(const endpoint_options& given,
                                   const cluster_options& global);

} // namespace covey::client
