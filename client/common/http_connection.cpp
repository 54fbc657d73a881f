#include "covey/client/common/http_connection.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>
#include <array>
#include <curl/curl.h>
#include <stdexcept>
#include <sys/socket.h>
#include <tuple>
#include <utility>

namespace covey::client {

namespace {

constexpr long http_connect_timeout_s = 10;
constexpr long http_buffer_bytes = 128 << 10;

using http_header_list = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

/// The state of libcurl's callbacks during one request.
struct http_transfer {
  const http_request& request;
  http_response response{};
  /// Sent and received so far, and when that count last changed.
  curl_off_t bytes = 0;
  std::chrono::steady_clock::time_point last_byte
    = std::chrono::steady_clock::now();
  bool is_silent = false;
};

size_t append_http_body(char* bytes, size_t, size_t count, void* state) {
  auto& x = *static_cast<http_transfer*>(state);
  x.response.body.append(bytes, count);
  return x.response.body.size() <= x.request.max_response_bytes ? count : 0;
}

/// libcurl's own limit on silence averages the speed over five seconds, and so
/// fires late.
int watch_http_transfer(void* state, curl_off_t, curl_off_t received,
                        curl_off_t, curl_off_t sent) {
  auto& x = *static_cast<http_transfer*>(state);
  if (x.request.is_stopped && x.request.is_stopped())
    return 1;
  auto now = std::chrono::steady_clock::now();
  if (std::exchange(x.bytes, received + sent) != received + sent)
    x.last_byte = now;
  auto limit = x.request.silence_timeout;
  x.is_silent = limit.count() != 0 && now - x.last_byte > limit;
  return x.is_silent ? 1 : 0;
}

int discard_unsent_on_close(void*, curl_socket_t socket, curlsocktype) {
  linger at_once{1, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
  return CURL_SOCKOPT_OK;
}

CURL* new_curl_handle() {
  static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  auto* result = initialized == CURLE_OK ? curl_easy_init() : nullptr;
  if (result == nullptr)
    throw std::runtime_error{"libcurl cannot be initialized"};
  return result;
}

void set_connection_options(CURL* curl, const http_request& x) {
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, http_buffer_bytes);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, http_connect_timeout_s);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, long{x.timeout.count()});
  if (!x.uses_proxy)
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
  if (x.discards_unsent)
    curl_easy_setopt(curl, CURLOPT_SOCKOPTFUNCTION, discard_unsent_on_close);
  if (!x.tls.ca_file.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, x.tls.ca_file.c_str());
    curl_easy_setopt(curl, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (!x.tls.certificate.empty()) {
    curl_easy_setopt(curl, CURLOPT_SSLCERT, x.tls.certificate.c_str());
    curl_easy_setopt(curl, CURLOPT_SSLKEY, x.tls.key.c_str());
  }
}

/// The result must outlive the transfer.
http_header_list set_message_options(CURL* curl, const http_request& x) {
  curl_easy_setopt(curl, CURLOPT_URL, x.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, x.method.c_str());
  if (x.upload != nullptr) {
    std::fseek(x.upload, 0, SEEK_END);
    curl_easy_setopt(curl, CURLOPT_INFILESIZE_LARGE,
                     curl_off_t{std::ftell(x.upload)});
    std::rewind(x.upload);
    curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(curl, CURLOPT_READDATA, x.upload);
  } else if (x.method == "POST") {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(x.body.size()));
    // With a null pointer, libcurl would read the body from stdin.
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS,
                     x.body.empty() ? "" : x.body.data());
  }
  auto lines = x.headers;
  if (const auto& key = x.signature; !key.key_id.empty()) {
    curl_easy_setopt(curl, CURLOPT_AWS_SIGV4,
                     ("aws:amz:" + key.region + ':' + key.service).c_str());
    curl_easy_setopt(curl, CURLOPT_USERNAME, key.key_id.c_str());
    curl_easy_setopt(curl, CURLOPT_PASSWORD, key.secret.c_str());
    if (!key.token.empty())
      lines.push_back("x-amz-security-token: " + key.token);
  }
  http_header_list result{nullptr, curl_slist_free_all};
  for (const auto& line : lines)
    result.reset(curl_slist_append(result.release(), line.c_str()));
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, result.get());
  return result;
}

void read_http_headers(CURL* curl, http_response& out) {
  for (curl_header* x = nullptr;
       (x = curl_easy_nextheader(curl, CURLH_HEADER, -1, x)) != nullptr;)
    out.headers.emplace(core::lower(x->name), x->value);
  if (auto date = out.headers.find("date"); date != out.headers.end())
    out.date_s = static_cast<uint64_t>(
      std::max<time_t>(curl_getdate(date->second.c_str(), nullptr), 0));
}

std::pair<http_failure, std::string>
http_failure_of(CURLcode code, const char* details, bool is_silent) {
  const auto* text = details[0] != '\0' ? details : curl_easy_strerror(code);
  switch (code) {
    case CURLE_ABORTED_BY_CALLBACK:
      if (is_silent)
        return {http_failure::network, "no response within the timeout"};
      return {http_failure::stopped, "interrupted"};
    case CURLE_WRITE_ERROR:
      return {http_failure::too_long, "the response is too long"};
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
      return {http_failure::untrusted, text};
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      return {http_failure::not_http, text};
    default:
      return {http_failure::network, text};
  }
}

} // namespace

http_connection::http_connection()
  : curl_(new_curl_handle(), curl_easy_cleanup) {}

http_response http_connection::send(const http_request& request) {
  auto* curl = curl_.get();
  http_transfer transfer{request};
  std::array<char, CURL_ERROR_SIZE> details{};
  set_connection_options(curl, request);
  auto headers = set_message_options(curl, request);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, details.data());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, append_http_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &transfer);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, watch_http_transfer);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &transfer);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  auto code = curl_easy_perform(curl);
  auto result = std::move(transfer.response);
  if (code == CURLE_OK)
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &result.status);
  else
    std::tie(result.failure, result.cause)
      = http_failure_of(code, details.data(), transfer.is_silent);
  read_http_headers(curl, result);
  long sent_bytes = 0;
  curl_easy_getinfo(curl, CURLINFO_REQUEST_SIZE, &sent_bytes);
  // libcurl reconnects if the server has closed an idle connection.
  result.was_sent = sent_bytes > 0 && code != CURLE_COULDNT_CONNECT;
  curl_easy_reset(curl);
  return result;
}

} // namespace covey::client
