#include "covey/client/archive/s3_client.hpp"

#include "covey/client/archive/s3_credentials.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/core/base/base64.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/messages/network/digest.hpp"

#include <pugixml.hpp>

namespace covey::client {

namespace {

/// A transfer may take any time, but fails after this long without progress.
constexpr std::chrono::seconds s3_silence_timeout{20};
/// Likewise, for the requests that clean up after an interrupt.
constexpr std::chrono::seconds s3_cleanup_timeout{2};
constexpr size_t max_s3_error_bytes = 64 << 10;

std::string advice_for(const s3_response& x) {
  if (x.status == 507 || x.code == "QuotaExceeded"
      || x.code == "XMinioAdminBucketQuotaExceeded")
    return "; the bucket is full, so free some space or raise its quota";
  if (x.code == "NoSuchBucket")
    return "; create the bucket first";
  if (x.code == "RequestTimeTooSkewed")
    return "; correct this machine's clock";
  if (x.status / 100 == 3 || x.code == "AuthorizationHeaderMalformed"
      || x.code.empty())
    return "; check --s3-endpoint and --s3-region";
  if (x.status == 403 || x.code == "ExpiredToken")
    return "; check the access key, and its rights to get, put, list and "
           "delete";
  return {};
}

void read_error(s3_response& x) {
  pugi::xml_document xml;
  xml.load_buffer(x.body.data(), std::min(x.body.size(), max_s3_error_bytes));
  x.code = xml.child("Error").child_value("Code");
  x.cause = "HTTP " + std::to_string(x.status) + ' ' + x.code + ' '
            + xml.child("Error").child_value("Message");
  x.cause = x.cause.substr(0, x.cause.find_last_not_of(". ", 300) + 1)
            + advice_for(x);
  x.is_transient = (x.status >= 500 && x.status != 501 && x.status != 507)
                   || x.status == 408 || x.status == 429;
  for (const auto* code :
       {"RequestTimeout", "ConditionalRequestConflict", "OperationAborted",
        "BadDigest", "IncompleteBody", "XAmzContentSHA256Mismatch"})
    x.is_transient = x.is_transient || x.code == code;
}

/// Many services reject the newer checksum headers. Object Lock needs the MD5.
void add_digests(s3_request& x) {
  auto sha256 = core::sha256({});
  if (x.upload != nullptr) {
    std::rewind(x.upload);
    auto digests = network::md5_and_sha256(x.upload);
    digests.second.copy(sha256.data(), sha256.size());
    if (!digests.first.empty())
      x.headers.push_back("Content-MD5: " + core::base64_encode(digests.first));
  }
  auto hex = core::hex_of_sha256(sha256);
  x.headers.push_back("x-amz-content-sha256: "
                      + std::string{hex.begin(), hex.end()});
}

} // namespace

s3_client::s3_client(s3_options options)
  : options_(std::move(options)),
    credentials_(options_.credentials_file, options_.region) {
  credentials_.get();
}

s3_response s3_client::attempt(http_connection& link,
                               const s3_request& request) {
  auto key = credentials_.get();
  http_request http{request.method, options_.endpoint + request.target,
                    request.headers};
  http.upload = request.upload;
  http.signature = {"s3", options_.region, key.id, key.secret, key.token};
  http.tls.ca_file = environment_value("AWS_CA_BUNDLE");
  http.max_response_bytes = std::max(request.max_bytes, max_s3_error_bytes);
  http.silence_timeout = s3_cleanup_timeout;
  if (!was_interrupted()) {
    http.silence_timeout = s3_silence_timeout;
    http.is_stopped = was_interrupted;
  }
  auto response = link.send(http);
  s3_response result{
    response.status, std::move(response.body), {}, response.cause};
  if (response.failure == http_failure::none) {
    if (!result.ok())
      read_error(result);
  } else if (response.failure == http_failure::untrusted) {
    result.cause += aws_ca_advice;
  } else if (response.failure != http_failure::stopped) {
    result.cause += "; check that an S3 service runs at " + options_.endpoint;
    result.is_transient = response.failure != http_failure::too_long;
  }
  return result;
}

s3_response s3_client::send(s3_request request) {
  add_digests(request);
  if (std::string_view method = options_.server_encryption;
      request.upload != nullptr && !method.empty()) {
    auto is_kms = method != "AES256";
    request.headers.push_back(std::string{"x-amz-server-side-encryption: "}
                              + (is_kms ? "aws:kms" : "AES256"));
    if (is_kms && method != "aws:kms")
      request.headers.push_back("x-amz-server-side-encryption-aws-kms-key-id: "
                                + options_.server_encryption);
  }
  std::unique_lock<std::mutex> guard{mutex_};
  if (idle_.empty())
    idle_.emplace_back();
  auto link = std::move(idle_.back());
  idle_.pop_back();
  guard.unlock();
  retry_schedule retries{std::chrono::seconds{has_responded_ ? 60 : 5}};
  auto result = attempt(link, request);
  if (result.code == "ExpiredToken" && credentials_.discard())
    result = attempt(link, request);
  while (result.is_transient && retries.pause())
    result = attempt(link, request);
  has_responded_ = !result.is_transient;
  guard.lock();
  idle_.push_back(std::move(link));
  return result;
}

} // namespace covey::client
