// A client's side of DynamoDB's HTTP: signed requests, and their responses.

#pragma once

#include "covey/core/base/sha256.hpp"
#include "covey/core/cluster/access/access_policy.hpp"

#include <optional>

namespace covey::bench {

struct client_request {
  /// Such as "PutItem".
  std::string_view operation;
  std::string_view body;
  /// Random, and the same in all attempts of one call.
  std::array<uint64_t, 2> invocation{};
  uint32_t attempt = 1;
};

/// Writes requests with Signature Version 4.
class request_signer {
public:
  /// `host` is the value of the Host header. Without the ID of a key, requests
  /// are not signed.
  request_signer(std::string host, core::access_key key)
    : host_(std::move(host)), key_(std::move(key)) {}

  /// Appends the whole request to `out`.
  void write(const client_request& request, int64_t unix_s, std::string& out);

private:
  void set_time(int64_t unix_s);

  std::string host_;
  core::access_key key_;
  /// The second that the next three members were derived from.
  std::optional<int64_t> unix_s_;
  std::string time_;
  std::string scope_;
  core::sha256_digest signing_key_{};
  /// Keeps its capacity between requests.
  std::string text_;
};

struct client_response {
  /// 0 if the bytes are not an HTTP response with a Content-Length, or if it is
  /// larger than any of DynamoDB's.
  int status = 0;
  std::string_view body{};
  /// Of the head and the body.
  size_t size = 0;
};

/// The response at the front of `bytes`, or nothing if it is not complete yet.
std::optional<client_response> first_response(std::string_view bytes);

} // namespace covey::bench
