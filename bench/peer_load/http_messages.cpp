#include "covey/bench/peer_load/http_messages.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/base/uuid.hpp"
#include "covey/core/dynamodb/api/canonical_request.hpp"
#include "covey/core/dynamodb/api/signing_time.hpp"

namespace covey::bench {

using namespace core;
using namespace core::dynamodb;

namespace {

constexpr std::string_view client_algorithm = "AWS4-HMAC-SHA256";
constexpr std::string_view client_signed_headers
  = "amz-sdk-invocation-id;amz-sdk-request;content-type;host;x-amz-date;x-amz-"
    "target";
constexpr size_t max_response_head_bytes = 64 << 10;
constexpr int64_t max_response_body_bytes = 32 << 20;

std::optional<int64_t> content_length(std::string_view head) {
  constexpr std::string_view wanted = "content-length";
  while (!head.empty()) {
    auto line = take_field(head, '\n');
    auto name = take_field(line, ':');
    if (name.size() == wanted.size() && lower(name) == wanted)
      return to_integer(take_field(line, '\r'));
  }
  return std::nullopt;
}

} // namespace

void request_signer::set_time(int64_t unix_s) {
  unix_s_ = unix_s;
  time_ = format_signing_time(unix_s);
  // covey accepts any region.
  scope_ = time_.substr(0, 8) + "/us-east-1/dynamodb/aws4_request";
  std::string_view rest = scope_;
  signing_key_ = hmac_sha256("AWS4" + key_.secret, take_field(rest, '/'));
  while (!rest.empty())
    signing_key_ = hmac_sha256(view_of(signing_key_), take_field(rest, '/'));
}

void request_signer::write(const client_request& request, int64_t unix_s,
                           std::string& out) {
  if (unix_s != unix_s_)
    set_time(unix_s);
  auto invocation
    = to_string(uuid{request.invocation[0], request.invocation[1]});
  auto attempt = "attempt=" + std::to_string(request.attempt);
  auto target = std::string{"DynamoDB_20120810."}.append(request.operation);
  auto length = std::to_string(request.body.size());
  signed_request http{"POST",
                      "/",
                      request.body,
                      {{"Host", host_},
                       {"Content-Type", "application/x-amz-json-1.0"},
                       {"Content-Length", length},
                       {"X-Amz-Date", time_},
                       {"X-Amz-Target", target},
                       {"amz-sdk-invocation-id", invocation},
                       {"amz-sdk-request", attempt}}};
  out += "POST / HTTP/1.1\r\n";
  for (const auto& [name, value] : http.headers)
    out.append(name).append(": ").append(value).append("\r\n");
  if (!key_.id.empty()) {
    write_canonical_request(http, client_signed_headers, text_);
    auto hash = hex_of_sha256(sha256({text_}));
    text_.assign(client_algorithm).append("\n").append(time_).append("\n");
    text_.append(scope_).append("\n").append(hash.data(), hash.size());
    auto signature = hex_of_sha256(hmac_sha256(view_of(signing_key_), text_));
    out.append("Authorization: ").append(client_algorithm);
    out.append(" Credential=").append(key_.id).append("/").append(scope_);
    out.append(", SignedHeaders=").append(client_signed_headers);
    out.append(", Signature=").append(signature.data(), signature.size());
    out += "\r\n";
  }
  out.append("\r\n").append(request.body);
}

std::optional<client_response> first_response(std::string_view bytes) {
  constexpr std::string_view version = "HTTP/1.";
  constexpr std::string_view end_of_head = "\r\n\r\n";
  if (bytes.substr(0, version.size()) != version.substr(0, bytes.size()))
    return client_response{};
  auto end = bytes.substr(0, max_response_head_bytes).find(end_of_head);
  if (end == std::string_view::npos) {
    if (bytes.size() >= max_response_head_bytes)
      return client_response{};
    return std::nullopt;
  }
  auto head = bytes.substr(0, end);
  take_field(head, ' ');
  auto status = to_integer(head.substr(0, 3));
  auto length = content_length(head);
  if (!status || !length || *length < 0 || *length > max_response_body_bytes)
    return client_response{};
  auto begin = end + end_of_head.size();
  auto size = begin + static_cast<size_t>(*length);
  if (bytes.size() < size)
    return std::nullopt;
  return client_response{static_cast<int>(*status),
                         bytes.substr(begin, size - begin), size};
}

} // namespace covey::bench
