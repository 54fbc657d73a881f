// The Streams endpoints that belong to AWS's URLs.

#define CAF_SUITE dynamodb.aws_endpoint

#include "covey/core/dynamodb/client/aws_endpoint.hpp"

#include <caf/test/unit_test.hpp>

namespace aws_endpoint_test {

using namespace covey::core::dynamodb;

std::string streams_host(const std::string& host) {
  auto found = parse_aws_endpoint("https://" + host);
  return found ? found->streams_url.substr(sizeof "https://" - 1) : "";
}

CAF_TEST(a stream is read with the same FIPS and IP modes as its table) {
  CAF_CHECK_EQUAL(streams_host("dynamodb.eu-west-1.amazonaws.com"),
                  "streams.dynamodb.eu-west-1.amazonaws.com");
  CAF_CHECK_EQUAL(streams_host("dynamodb-fips.us-east-1.amazonaws.com"),
                  "streams.dynamodb-fips.us-east-1.amazonaws.com");
  CAF_CHECK_EQUAL(streams_host("dynamodb.us-east-1.api.aws"),
                  "streams-dynamodb.us-east-1.api.aws");
  CAF_CHECK_EQUAL(streams_host("dynamodb-fips.us-east-1.api.aws"),
                  "streams-dynamodb-fips.us-east-1.api.aws");
  CAF_CHECK_EQUAL(streams_host("dynamodb-fips.us-gov-west-1.amazonaws.com"),
                  "streams.dynamodb.us-gov-west-1.amazonaws.com");
  CAF_CHECK_EQUAL(streams_host("123456789012.ddb.us-east-1.amazonaws.com"),
                  "streams.dynamodb.us-east-1.amazonaws.com");
  CAF_CHECK_EQUAL(streams_host("dynamodb.us-east-1.amazonaws.com.example"), "");
}

} // namespace aws_endpoint_test
