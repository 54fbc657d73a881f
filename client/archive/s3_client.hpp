// Signed HTTP requests to an S3 service, with its documented retries.

#pragma once

#include "covey/client/archive/archive_arguments.hpp"
#include "covey/client/archive/s3_credentials.hpp"
#include "covey/client/backup/object_store.hpp"
#include "covey/client/common/http_connection.hpp"

#include <atomic>
#include <mutex>

namespace covey::client {

struct s3_request {
  const char* method = "GET";
  /// The path and query after the endpoint, escaped. Parameters must be sorted,
  /// because curl 7.88 signs them as they are.
  std::string target;
  std::vector<std::string> headers{};
  /// The body of a PUT.
  std::FILE* upload = nullptr;
  /// A longer response is an error.
  size_t max_bytes = 16 << 20;
};

struct s3_response {
  /// 0 if no complete response has arrived.
  long status = 0;
  std::string body{};
  /// Of an error: S3's code, such as "NoSuchKey", and the cause for people.
  std::string code{};
  std::string cause{};
  bool is_transient = false;

  bool ok() const {
    return status / 100 == 2;
  }
};

/// Thread-safe. It keeps connections open, and follows no redirects.
class s3_client {
public:
  explicit s3_client(s3_options options);

  /// Returns the last response. Throws `tool_error` without credentials.
  s3_response send(s3_request request);

private:
  s3_response attempt(http_connection& link, const s3_request& request);

  s3_options options_;
  credential_source credentials_;
  /// Until then the endpoint may be wrong, so errors are retried only briefly.
  std::atomic<bool> has_responded_{false};
  std::mutex mutex_;
  std::vector<http_connection> idle_;
};

} // namespace covey::client
