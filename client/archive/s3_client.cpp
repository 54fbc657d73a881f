#include "covey/client/archive/s3_client.hpp"

#include "covey/client/archive/s3_credentials.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/core/base/base64.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/messages/network/digest.hpp"

#include <curl/curl.h>
#include <pugixml.hpp>

namespace covey::client {

namespace {

constexpr long s3_connect_timeout_s = 10;
/// A transfer may take any time, but fails after this long without progress.
constexpr long s3_stall_timeout_s = 20;
constexpr size_t max_s3_error_bytes = 64 << 10;

struct transfer_state {
  std::string& body;
  size_t max_bytes;
  /// Requests that clean up after an interrupt must still run.
  bool began_interrupted = was_interrupted();
};

size_t receive_body(char* bytes, size_t, size_t count, void* state) {
  auto& x = *static_cast<transfer_state*>(state);
  x.body.append(bytes, count);
  return x.body.size() <= x.max_bytes ? count : 0;
}

int abort_on_interrupt(void* state, curl_off_t, curl_off_t, curl_off_t,
                       curl_off_t) {
  return was_interrupted()
             && !static_cast<transfer_state*>(state)->began_interrupted
           ? 1
           : 0;
}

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

std::string uri_escaped(std::string_view text, std::string_view kept) {
  std::string result;
  for (auto c : text) {
    auto byte = static_cast<unsigned char>(c);
    if (std::isalnum(byte) != 0 || c == '-' || c == '.' || c == '_' || c == '~'
        || kept.find(c) != std::string_view::npos)
      result += c;
    else
      result
        += {'%', "0123456789ABCDEF"[byte >> 4], "0123456789ABCDEF"[byte & 15]};
  }
  return result;
}

s3_client::s3_client(s3_options options)
  : options_(std::move(options)),
    credentials_(options_.credentials_file, options_.region) {
  curl_global_init(CURL_GLOBAL_DEFAULT);
  credentials_.get();
}

s3_response s3_client::attempt(void* curl, const s3_request& request) {
  auto key = credentials_.get();
  auto lines = request.headers;
  if (!key.token.empty())
    lines.push_back("x-amz-security-token: " + key.token);
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers{
    nullptr, curl_slist_free_all};
  for (const auto& line : lines)
    headers.reset(curl_slist_append(headers.release(), line.c_str()));
  s3_response result;
  transfer_state state{result.body,
                       std::max(request.max_bytes, max_s3_error_bytes)};
  std::array<char, CURL_ERROR_SIZE> error{};
  auto set = [curl](CURLoption option, auto value) {
    curl_easy_setopt(curl, option, value);
  };
  set(CURLOPT_URL, (options_.endpoint + request.target).c_str());
  set(CURLOPT_PATH_AS_IS, 1L);
  set(CURLOPT_CUSTOMREQUEST, request.method);
  set(CURLOPT_HTTPHEADER, headers.get());
  set(CURLOPT_AWS_SIGV4, ("aws:amz:" + options_.region + ":s3").c_str());
  set(CURLOPT_USERNAME, key.id.c_str());
  set(CURLOPT_PASSWORD, key.secret.c_str());
  if (auto bundle = environment_value("AWS_CA_BUNDLE"); !bundle.empty())
    set(CURLOPT_CAINFO, bundle.c_str());
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_CONNECTTIMEOUT, s3_connect_timeout_s);
  set(CURLOPT_LOW_SPEED_LIMIT, 1L);
  set(CURLOPT_LOW_SPEED_TIME,
      state.began_interrupted ? 2L : s3_stall_timeout_s);
  set(CURLOPT_ERRORBUFFER, error.data());
  set(CURLOPT_WRITEFUNCTION, receive_body);
  set(CURLOPT_WRITEDATA, &state);
  set(CURLOPT_XFERINFOFUNCTION, abort_on_interrupt);
  set(CURLOPT_XFERINFODATA, &state);
  set(CURLOPT_NOPROGRESS, 0L);
  if (auto* file = request.upload) {
    std::fseek(file, 0, SEEK_END);
    set(CURLOPT_INFILESIZE_LARGE, curl_off_t{std::ftell(file)});
    std::rewind(file);
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_READDATA, file);
  }
  if (auto code = curl_easy_perform(curl); code == CURLE_OK) {
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &result.status);
    if (!result.ok())
      read_error(result);
  } else if (code == CURLE_ABORTED_BY_CALLBACK) {
    result.cause = "interrupted";
  } else {
    auto lacks_trust = code == CURLE_PEER_FAILED_VERIFICATION
                       || code == CURLE_SSL_CACERT_BADFILE;
    result.cause = code == CURLE_WRITE_ERROR ? "the response is too long"
                   : error[0] != '\0'        ? error.data()
                                             : curl_easy_strerror(code);
    result.cause
      += lacks_trust
           ? "; set AWS_CA_BUNDLE to the file of the service's CA"
           : "; check that an S3 service runs at " + options_.endpoint;
    result.is_transient = !lacks_trust && code != CURLE_WRITE_ERROR;
  }
  curl_easy_reset(curl);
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
    idle_.emplace_back(curl_easy_init(), curl_easy_cleanup);
  auto curl = std::move(idle_.back());
  idle_.pop_back();
  guard.unlock();
  retry_schedule retries{std::chrono::seconds{has_responded_ ? 60 : 5}};
  auto result = attempt(curl.get(), request);
  if (result.code == "ExpiredToken" && credentials_.discard())
    result = attempt(curl.get(), request);
  while (result.is_transient && retries.pause())
    result = attempt(curl.get(), request);
  has_responded_ = !result.is_transient;
  guard.lock();
  idle_.push_back(std::move(curl));
  return result;
}

} // namespace covey::client
