#include "covey/core/dynamodb/client/aws_endpoint.hpp"

#include <regex>

namespace covey::core::dynamodb {

std::optional<aws_endpoint> parse_aws_endpoint(const std::string& url) {
  static const std::regex name{
    R"(https?://(?:[a-z0-9-]+\.)?(?:dynamodb|ddb)(-fips)?\.([a-z0-9-]+))"
    R"(\.(?:vpce\.)?(amazonaws\.com(?:\.cn)?|api\.aws)"
    R"(|api\.amazonwebservices\.com\.cn)(?::[0-9]+)?)"};
  std::smatch parts;
  if (!std::regex_match(url, parts, name))
    return std::nullopt;
  std::string fips = parts[1];
  std::string region = parts[2];
  std::string domain = parts[3];
  auto is_dual_stack = domain.rfind("api.", 0) == 0;
  // In GovCloud, the plain name is the FIPS endpoint.
  if (!is_dual_stack && region.rfind("us-gov-", 0) == 0)
    fips.clear();
  std::string service = is_dual_stack ? "streams-dynamodb" : "streams.dynamodb";
  return aws_endpoint{region, "https://" + service + fips + '.' + region + '.'
                                + domain};
}

} // namespace covey::core::dynamodb
