// The access key for S3 or DynamoDB. No metadata service is ever asked for one.

#pragma once

#include "covey/client/archive/aws_profile.hpp"
#include "covey/client/archive/temporary_credentials.hpp"
#include "covey/client/common/tool_error.hpp"

#include <functional>
#include <mutex>
#include <optional>

namespace covey::client {

/// Neither the environment nor the files name a key.
struct no_access_key : tool_error {
  using tool_error::tool_error;
};

/// Thread-safe.
class credential_source {
public:
  /// Without `file` and `profile`, the environment comes before AWS's files.
  credential_source(std::string file, std::string region,
                    std::string profile = {})
    : file_(std::move(file)), region_(std::move(region)),
      profile_(std::move(profile)) {}
  /// Always has this key.
  explicit credential_source(s3_credentials key) : fixed_(std::move(key)) {}

  /// Files are read for each call, so that keys can be rotated. A temporary key
  /// is renewed before it expires. Throws `tool_error`.
  s3_credentials get();
  /// The service has refused the key. Returns whether another can be fetched.
  bool discard();

private:
  /// `advice` is the error if the settings name no key.
  s3_credentials from_settings(aws_settings settings,
                               const std::string& advice);
  std::string profile() const;
  s3_credentials temporary(const std::function<s3_credentials()>& fetch);

  std::string file_;
  std::string region_;
  std::string profile_;
  std::optional<s3_credentials> fixed_;
  std::mutex mutex_;
  /// Set if the file can be read only once.
  std::optional<aws_settings> piped_;
  s3_credentials temporary_;
  uint64_t renew_at_ms_ = 0;
};

} // namespace covey::client
