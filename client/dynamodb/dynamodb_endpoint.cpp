#include "covey/client/dynamodb/dynamodb_endpoint.hpp"

#include "covey/client/common/tool_error.hpp"
#include "covey/core/dynamodb/client/aws_endpoint.hpp"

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
  auto aws = core::dynamodb::parse_aws_endpoint(x.urls.front());
  x.is_aws = aws.has_value();
  if (aws && x.region.empty())
    x.region = aws->region;
  if (aws && x.streams_url.empty())
    x.streams_url = aws->streams_url;
}

/// Throws if the user has named a key, although none was found. Requests
/// without a signature would silently have no user and no region.
void check_that_no_key_is_meant(const endpoint_options& given) {
  auto is_set = [](const char* variable) {
    return !environment_value(variable).empty();
  };
  if (given.profile.empty()
      && (is_set("AWS_ACCESS_KEY_ID") || is_set("AWS_SECRET_ACCESS_KEY")))
    throw no_access_key{
      "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together"};
  auto profile = given.profile.empty() ? aws_profile_name() : given.profile;
  auto settings = read_aws_profile(profile);
  if (!given.profile.empty() || (settings.empty() && profile != "default")
      || settings.count("aws_access_key_id") != 0
      || settings.count("aws_secret_access_key") != 0)
    throw no_access_key{
      "profile " + profile
      + (given.profile.empty() && profile != "default" ? " of AWS_PROFILE" : "")
      + " has no access key; check its name, and [" + profile
      + "] in ~/.aws/credentials or [profile " + profile
      + "] in ~/.aws/config"};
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
  result.tls = given.tls.any() || result.is_aws ? given.tls : global.tls;
  result.timeout = global.request.timeout;
  result.retry_limit = timeouts_per_call * result.timeout;
  result.credentials = std::make_shared<credential_source>(
    given.credentials_file, result.region, given.profile);
  try {
    result.credentials->get();
  } catch (const no_access_key&) {
    if (!given.credentials_file.empty())
      throw;
    check_that_no_key_is_meant(given);
    if (result.is_aws)
      throw no_access_key{result.urls.front()
                          + " needs an access key; set AWS_ACCESS_KEY_ID and "
                            "AWS_SECRET_ACCESS_KEY, or name a profile"};
    result.credentials = nullptr;
  }
  return result;
}

} // namespace covey::client
