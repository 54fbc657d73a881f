// The access key for S3. No metadata service is ever asked for one.

#pragma once

#include <string>

namespace covey::client {

struct s3_credentials {
  std::string id;
  std::string secret;
  /// Only temporary keys have one.
  std::string token;
};

/// Reads `file`, or else the environment, or else the file that the environment
/// names. A file has shell variables, or AWS's profiles. Throws `backup_error`.
s3_credentials read_s3_credentials(std::string file);

/// Empty if the variable is not set.
std::string environment_value(const char* name);

} // namespace covey::client
