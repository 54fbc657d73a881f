// Writes the HTTP responses of the DynamoDB port.

#pragma once

#include <cstdint>
#include <random>
#include <string>
#include <string_view>

namespace covey::dynamodb {

inline constexpr std::string_view continue_response
  = "HTTP/1.1 100 Continue\r\n\r\n";

/// What a response depends on besides its status and body.
struct response_form {
  std::string_view content_type = "application/x-amz-json-1.0";
  /// Since 1970. SDKs correct their clocks by it.
  uint64_t date_ms = 0;
  bool keeps_alive = false;
  /// For a HEAD request.
  bool omits_body = false;
  /// Header lines, each with its CRLF. Empty unless the origin is allowed.
  std::string cors_headers{};
};

/// One thread uses it.
class http_writer {
public:
  explicit http_writer(uint64_t seed) : random_(seed) {}

  /// Appends the response, with a new request ID and the body's checksum.
  void write(int status, std::string_view body, const response_form& form,
             std::string& out);

private:
  void append_request_id(std::string& out);
  void append_date(uint64_t date_s, std::string& out);

  std::mt19937_64 random_;
  uint64_t date_s_ = UINT64_MAX;
  /// The text of `date_s_`.
  std::string date_;
};

/// The response to a connection beyond dynamodb.clients.
std::string too_many_connections_response();

} // namespace covey::dynamodb
