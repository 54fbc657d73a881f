// The HTTP requests of the tools: to S3, STS, DynamoDB and functions.

#pragma once

#include "covey/messages/network/tls_files.hpp"

#include <chrono>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace covey::client {

/// How to sign a request with AWS's Signature Version 4.
struct aws_signature {
  /// Such as "s3".
  std::string service{};
  std::string region{};
  /// Empty: the request is not signed.
  std::string key_id{};
  std::string secret{};
  /// Only temporary keys have one.
  std::string token{};
};

struct http_request {
  std::string method = "GET";
  /// Of HTTP or HTTPS. Its path is sent as it is.
  std::string url{};
  /// Each is "Name: value". "Name:" removes a header that libcurl would add.
  std::vector<std::string> headers{};
  /// The body of a POST.
  std::string_view body{};
  /// The body of a PUT. The whole file is sent.
  std::FILE* upload = nullptr;
  aws_signature signature{};
  /// A `ca_file` replaces the system's CAs, as it does in AWS's tools.
  network::tls_files tls{};
  /// Whether variables such as $https_proxy apply.
  bool uses_proxy = true;
  /// Resets the connection when it closes. Otherwise the kernel goes on sending
  /// a write that was given up, which could then arrive after later ones.
  bool discards_unsent = false;
  size_t max_response_bytes = 16 << 20;
  /// For the whole request. Zero is no limit.
  std::chrono::milliseconds timeout{};
  /// For each wait in which no byte is sent or received. Zero is no limit.
  std::chrono::milliseconds silence_timeout{};
  /// May be set. The request ends within a second once this is true.
  std::function<bool()> is_stopped{};
};

/// Why no complete response has arrived.
enum class http_failure {
  none,
  /// By the request's `is_stopped`.
  stopped,
  too_long,
  /// The server's certificate is not trusted, or the CA file is unusable.
  untrusted,
  not_http,
  /// A failed connection or a timeout.
  network,
};

struct http_response {
  /// 0 after a failure.
  long status = 0;
  /// By name, in lower case.
  std::map<std::string, std::string> headers{};
  std::string body{};
  /// The Date header in seconds since 1970, or 0.
  uint64_t date_s = 0;
  http_failure failure = http_failure::none;
  /// The failure, for people.
  std::string cause{};
  /// The server may have received the request.
  bool was_sent = false;
};

/// For one thread at a time. It speaks HTTP/1.1, keeps its connections open,
/// and follows no redirects.
class http_connection {
public:
  http_connection();

  /// Makes one attempt. Connecting takes at most 10 seconds.
  http_response send(const http_request& request);

private:
  std::unique_ptr<void, void (*)(void*)> curl_;
};

} // namespace covey::client
