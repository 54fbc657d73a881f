// Access keys from a program or from STS. Failures throw `tool_error`.

#pragma once

#include <cstdint>
#include <string>

namespace covey::client {

struct s3_credentials {
  std::string id;
  std::string secret;
  /// Only temporary keys have one.
  std::string token;
  uint64_t expires_at_ms = UINT64_MAX;
};

/// Runs the `credential_process` of a profile with the shell.
s3_credentials run_credential_process(const std::string& command);

struct web_identity {
  std::string role;
  std::string token_file;
  /// May be empty.
  std::string session;
};

/// Calls AssumeRoleWithWebIdentity at $AWS_ENDPOINT_URL_STS, $AWS_ENDPOINT_URL,
/// or else the region's endpoint at AWS.
s3_credentials assume_role(const web_identity& x, const std::string& region);

} // namespace covey::client
