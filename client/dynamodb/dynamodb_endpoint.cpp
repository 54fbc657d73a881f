#include "covey/client/dynamodb/dynamodb_endpoint.hpp"

#include "covey/client/common/tool_error.hpp"

#include <regex>

namespace covey::client {

namespace {

/// Five minutes with the default timeout.
constexpr int timeouts_per_call = 60;

std::string configured_region(const std::string& profile) {
  for (const auto* variable : {"AWS_REGION", "AWS_DEFAULT_REGION"})
    if (auto result = environment_value(variable);
        !result.empty() && profile.empty())
      return result;
  auto result = read_aws_profile(profile.empty() ? aws_profile_name()
                                                 : profile)["region"];
  return result.empty() ? "us-east-1" : result;
}

/// Sets what follows from a name of AWS's service.
void apply_aws_name(dynamodb_endpoint& x) {
  static const std::regex name{
    R"(https?://(?:[a-z0-9-]+\.)?(?:dynamodb|dynamodb-fips|ddb)\.([a-z0-9-]+))"
    R"(\.(?:vpce\.)?(amazonaws\.com(?:\.cn)?|api\.aws)(?::[0-9]+)?)"};
  std::smatch parts;
  x.is_aws = std::regex_match(x.urls.front(), parts, name);
  if (!x.is_aws)
    return;
  if (x.region.empty())
    x.region = parts[1];
  if (x.streams_url.empty())
    x.streams_url
      = "https://streams.dynamodb." + parts[1].str() + '.'
        + (parts[2] == "api.aws" ? "amazonaws.com" : parts[2].str());
}

} // namespace

std::string own_region(const endpoint_options& given) {
  dynamodb_endpoint x{given.urls, given.streams_url, given.region};
  apply_aws_name(x);
  return x.region.empty() && !given.profile.empty()
           ? read_aws_profile(given.profile)["region"]
           : x.region;
}

dynamodb_endpoint resolve_endpoint(const endpoint_options& given,
                                   const cluster_options& global) {
  dynamodb_endpoint result{given.urls, given.streams_url, given.region};
  apply_aws_name(result);
  if (result.region.empty())
    result.region = configured_region(given.profile);
  auto uses_cluster_tls = !given.tls.any() && !result.is_aws;
  result.tls = uses_cluster_tls ? global.tls : given.tls;
  result.accepts_any_name = uses_cluster_tls && !global.tls.ca_file.empty();
  result.timeout = global.request.timeout;
  result.retry_limit = timeouts_per_call * result.timeout;
  result.credentials = std::make_shared<credential_source>(
    given.credentials_file, result.region, given.profile);
  try {
    result.credentials->get();
  } catch (const no_access_key&) {
    if (!given.credentials_file.empty())
      throw;
    if (!given.profile.empty())
      throw no_access_key{
        "profile " + given.profile
        + " has no access key; check its name, and "
          "~/.aws/credentials or $AWS_SHARED_CREDENTIALS_FILE"};
    if (result.is_aws)
      throw no_access_key{result.urls.front()
                          + " needs an access key; set AWS_ACCESS_KEY_ID and "
                            "AWS_SECRET_ACCESS_KEY, or name a profile"};
    result.credentials = nullptr;
  }
  return result;
}

} // namespace covey::client
