// The access key for S3. No metadata service is ever asked for one.

#pragma once

#include "covey/client/archive/aws_profile.hpp"
#include "covey/client/archive/temporary_credentials.hpp"

#include <functional>
#include <mutex>
#include <optional>

namespace covey::client {

/// Thread-safe.
class credential_source {
public:
  /// An empty `file` selects the environment, or else AWS's own files.
  credential_source(std::string file, std::string region)
    : file_(std::move(file)), region_(std::move(region)) {}

  /// Files are read for each call, so that keys can be rotated. A temporary key
  /// is renewed before it expires. Throws `backup_error`.
  s3_credentials get();
  /// The service has refused the key. Returns whether another can be fetched.
  bool discard();

private:
  /// `advice` is the error if the settings name no key.
  s3_credentials from_settings(aws_settings settings,
                               const std::string& advice);
  s3_credentials temporary(const std::function<s3_credentials()>& fetch);

  std::string file_;
  std::string region_;
  std::mutex mutex_;
  /// Set if the file can be read only once.
  std::optional<aws_settings> piped_;
  s3_credentials temporary_;
  uint64_t renew_at_ms_ = 0;
};

} // namespace covey::client
