// The settings of AWS's tools, from their files and the environment.

#pragma once

#include <map>
#include <string>

namespace covey::client {

/// By name, in lower case.
using aws_settings = std::map<std::string, std::string>;

/// Follows the cause of a failure to verify the certificate of S3 or STS.
inline constexpr const char* aws_ca_advice
  = "; set AWS_CA_BUNDLE to a file that has the service's CA, which then "
    "replaces the system's CAs";

/// Empty if the variable is not set.
std::string environment_value(const char* name);

/// $AWS_PROFILE, $AWS_DEFAULT_PROFILE or "default".
std::string aws_profile_name();

/// The profile's settings in a file that has profiles or shell variables.
/// Throws `tool_error` if the file cannot be read.
aws_settings read_aws_file(const std::string& path, const std::string& profile);

/// The profile's settings in ~/.aws/credentials and ~/.aws/config, or in the
/// files that the environment names instead. The first file prevails.
aws_settings read_aws_profile(const std::string& profile);

} // namespace covey::client
