// What the URL of AWS's own DynamoDB service implies.

#pragma once

#include <optional>
#include <string>

namespace covey::core::dynamodb {

struct aws_endpoint {
  std::string region;
  /// Of the Streams API. It is FIPS or dual-stack if the table's URL is.
  std::string streams_url;
};

/// `url` is in lower case and has no path. Nothing unless its host is AWS's.
/// Source: the endpoint rules of AWS's SDKs for DynamoDB Streams.
std::optional<aws_endpoint> parse_aws_endpoint(const std::string& url);

} // namespace covey::core::dynamodb
