#include "covey/client/dynamodb/dynamodb_connection.hpp"

#include "covey/client/common/report.hpp"
#include "covey/client/common/tool_error.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/core/dynamodb/client/http_messages.hpp"

#include <curl/curl.h>
#include <nlohmann/json.hpp>
#include <sys/socket.h>

namespace covey::client {

namespace {

using call_result = dynamodb_response::kind;

constexpr size_t max_error_text_bytes = 1000;
/// BatchGetItem returns 16 MB of items, whose JSON can be several times that.
constexpr size_t max_response_bytes = 128 << 20;
constexpr std::chrono::seconds retry_report_interval{10};

uint64_t random_bits() {
  std::random_device device;
  return uint64_t{device()} << 32 | device();
}

bool is_one_of(std::string_view x,
               std::initializer_list<std::string_view> names) {
  return std::find(names.begin(), names.end(), x) != names.end();
}

bool is_streams_operation(std::string_view name) {
  return is_one_of(
    name, {"DescribeStream", "GetRecords", "GetShardIterator", "ListStreams"});
}

size_t append_response(char* bytes, size_t, size_t count, void* body) {
  auto& text = static_cast<std::string*>(body)->append(bytes, count);
  return text.size() <= max_response_bytes ? count : 0;
}

/// curl's own limit averages the speed over five seconds, and so fires late.
struct transfer_watch {
  const std::function<bool()>& is_stopped;
  std::chrono::milliseconds timeout;
  retry_schedule silence{timeout};
  curl_off_t bytes = 0;
};

int watch_transfer(void* state, curl_off_t, curl_off_t received, curl_off_t,
                   curl_off_t sent) {
  auto& x = *static_cast<transfer_watch*>(state);
  if (std::exchange(x.bytes, received + sent) != received + sent)
    x.silence = retry_schedule{x.timeout};
  return x.is_stopped() || x.silence.time_left().count() < 0 ? 1 : 0;
}

/// Otherwise the kernel would go on sending a write that was given up, and it
/// could arrive after later ones.
int discard_unsent_on_close(void*, curl_socket_t socket, curlsocktype) {
  linger at_once{1, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
  return CURL_SOCKOPT_OK;
}

dynamodb_response api_error_of(long status, const std::string& body,
                               std::string_view operation) {
  auto json = nlohmann::json::parse(body, nullptr, false);
  auto member = [&json](const char* name) {
    auto i = json.find(name);
    return i != json.end() && i->is_string()
             ? i->get<std::string>().substr(0, max_error_text_bytes)
             : std::string{};
  };
  auto type = member("__type");
  type.erase(0, type.find('#') + 1);
  auto may_retry
    = status >= 500 || status == 429
      || is_one_of(type,
                   {"ProvisionedThroughputExceededException",
                    "ReplicatedWriteConflictException", "RequestLimitExceeded",
                    "ThrottlingException", "TransactionConflictException"})
      || (type == "LimitExceededException" && is_streams_operation(operation));
  return {may_retry ? call_result::transient : call_result::refused,
          type.empty() ? "HTTP status " + std::to_string(status)
                       : member("message") + member("Message"),
          type};
}

dynamodb_response transfer_error_of(CURLcode code, const char* details) {
  if (code == CURLE_WRITE_ERROR)
    return {call_result::refused, "the response is too long"};
  if (code == CURLE_ABORTED_BY_CALLBACK)
    return {call_result::lost, was_interrupted()
                                 ? "interrupted"
                                 : "no response within the timeout"};
  if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
    return {call_result::lost, "the response is not in DynamoDB's protocol"};
  return {call_result::lost,
          details[0] != '\0' ? details : curl_easy_strerror(code)};
}

uint64_t date_of_response(CURL* curl) {
  curl_header* date = nullptr;
  auto seconds
    = curl_easy_header(curl, "Date", 0, CURLH_HEADER, -1, &date) == CURLHE_OK
        ? curl_getdate(date->value, nullptr)
        : -1;
  return 1000
         * (seconds > 0 ? static_cast<uint64_t>(seconds)
                        : wall_clock_ms() / 1000);
}

CURL* new_curl_handle() {
  static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  auto* result = initialized == CURLE_OK ? curl_easy_init() : nullptr;
  if (result == nullptr)
    throw std::runtime_error{"libcurl cannot be initialized"};
  return result;
}

} // namespace

tool_error error_of(const dynamodb_endpoint& from, std::string_view operation,
                    const dynamodb_response& x) {
  const auto& type = x.error_type;
  auto cause = (type.empty() ? "" : type + ": ") + x.text;
  cause.erase(cause.find_last_not_of(".: ") + 1);
  auto is_rejected = (x.what == call_result::refused && !type.empty())
                     || type == "UnrecognizedClientException";
  if (is_one_of(type,
                {"MissingAuthenticationTokenException",
                 "MissingAuthenticationToken", "UnrecognizedClientException"}))
    cause += "; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a "
             "profile, with a key of this endpoint";
  else if (type == "ResourceNotFoundException"
           && operation.rfind("DescribeTable", 0) == 0)
    cause += "; check the name, and that its region is " + from.region;
  else if (!is_rejected && !was_interrupted())
    cause
      += "; check the endpoint, its URL and its CA, then repeat the command";
  const auto& url = is_streams_operation(operation) && !from.streams_url.empty()
                      ? from.streams_url
                      : from.urls.front();
  return tool_error{
    std::string{operation} + " at " + url + ": " + cause,
    is_rejected ? tool_error::kind::rejected : tool_error::kind::failed, type};
}

dynamodb_connection::dynamodb_connection(dynamodb_endpoint to,
                                         std::function<bool()> is_stopped)
  : to_(std::move(to)), is_stopped_(std::move(is_stopped)),
    curl_(new_curl_handle(), curl_easy_cleanup) {}

dynamodb_response dynamodb_connection::call(std::string_view operation,
                                            std::string_view body,
                                            retry_schedule& retries,
                                            bool is_confirmed) {
  auto invocation = core::dynamodb::uuid_of({random_bits(), random_bits()});
  retry_schedule next_report{retry_report_interval};
  auto has_renewed_key = false;
  current_url_ = *to_.first_url;
  for (size_t attempt = 1;; ++attempt) {
    auto x = send(operation, body,
                  {"amz-sdk-invocation-id: " + invocation,
                   "amz-sdk-request: attempt=" + std::to_string(attempt)});
    if (x.error_type == "ExpiredTokenException" && to_.credentials
        && !std::exchange(has_renewed_key, true)) {
      to_.credentials->discard();
      continue;
    }
    // During a rotation, a key's file changes before or after the endpoint
    // does.
    if (x.ok())
      *to_.has_served = true;
    else if (x.error_type == "UnrecognizedClientException" && *to_.has_served)
      x.what = call_result::transient;
    if (x.ok() || x.what == call_result::refused)
      return x;
    auto failed_url
      = std::exchange(current_url_, (current_url_ + 1) % to_.urls.size());
    // A node that throttles still works.
    if (x.error_type.empty() || x.error_type == "InternalServerError")
      to_.first_url->compare_exchange_strong(failed_url, current_url_);
    auto may_retry = x.what == call_result::transient || is_confirmed
                     || attempt < to_.urls.size();
    if (!may_retry || !retries.pause(is_stopped_))
      return x;
    if (to_.on_retries && next_report.time_left().count() < 0) {
      to_.on_retries(std::string{operation} + " at " + to_.urls.front() + ": "
                     + (x.error_type.empty() ? x.text : x.error_type));
      next_report = retry_schedule{retry_report_interval};
    }
  }
}

dynamodb_response dynamodb_connection::call(std::string_view operation,
                                            std::string_view body) {
  auto retries = to_.retries();
  return call(operation, body, retries, true);
}

dynamodb_response dynamodb_connection::require(std::string_view operation,
                                               std::string_view body) {
  auto result = call(operation, body);
  if (!result.ok())
    throw error_of(to_, operation, result);
  return result;
}

void dynamodb_connection::configure(const std::string& url) {
  auto set = [curl = curl_.get()](CURLoption option, auto value) {
    curl_easy_setopt(curl, option, value);
  };
  set(CURLOPT_URL, (url + '/').c_str());
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_SOCKOPTFUNCTION, discard_unsent_on_close);
  set(CURLOPT_BUFFERSIZE, 128L << 10);
  if (!to_.is_aws)
    set(CURLOPT_PROXY, "");
  auto authority = to_.tls.ca_file.empty() ? environment_value("AWS_CA_BUNDLE")
                                           : to_.tls.ca_file;
  if (!authority.empty()) {
    set(CURLOPT_CAINFO, authority.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (to_.accepts_any_name)
    set(CURLOPT_SSL_VERIFYHOST, 0L);
  if (!to_.tls.certificate.empty()) {
    set(CURLOPT_SSLCERT, to_.tls.certificate.c_str());
    set(CURLOPT_SSLKEY, to_.tls.key.c_str());
  }
}

dynamodb_response dynamodb_connection::send(std::string_view operation,
                                            std::string_view body,
                                            std::vector<std::string> headers) {
  s3_credentials key;
  try {
    if (to_.credentials)
      key = to_.credentials->get();
  } catch (const tool_error& error) {
    return {call_result::transient, error.what()};
  }
  auto is_streams = is_streams_operation(operation);
  headers.emplace_back("Content-Type: application/x-amz-json-1.0");
  headers.push_back(std::string{is_streams ? "X-Amz-Target: DynamoDBStreams"
                                           : "X-Amz-Target: DynamoDB"}
                      .append("_20120810.")
                      .append(operation));
  if (operation == "BatchWriteItem" && !to_.is_aws)
    headers.emplace_back("X-Covey-Refuse-After-Pause: true");
  if (!key.token.empty())
    headers.push_back("x-amz-security-token: " + key.token);
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> list{nullptr,
                                                          curl_slist_free_all};
  for (const auto& line : headers)
    list.reset(curl_slist_append(list.release(), line.c_str()));
  configure(is_streams && !to_.streams_url.empty() ? to_.streams_url
                                                   : to_.urls[current_url_]);
  auto* curl = curl_.get();
  auto set = [curl](CURLoption option, auto value) {
    curl_easy_setopt(curl, option, value);
  };
  if (!key.id.empty()) {
    set(CURLOPT_AWS_SIGV4, ("aws:amz:" + to_.region + ":dynamodb").c_str());
    set(CURLOPT_USERNAME, key.id.c_str());
    set(CURLOPT_PASSWORD, key.secret.c_str());
  }
  dynamodb_response result{call_result::success};
  std::array<char, CURL_ERROR_SIZE> details{};
  transfer_watch watch{is_stopped_, to_.timeout};
  set(CURLOPT_HTTPHEADER, list.get());
  set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
  set(CURLOPT_POSTFIELDS, body.data());
  set(CURLOPT_ERRORBUFFER, details.data());
  set(CURLOPT_WRITEFUNCTION, append_response);
  set(CURLOPT_WRITEDATA, &result.text);
  set(CURLOPT_XFERINFOFUNCTION, watch_transfer);
  set(CURLOPT_XFERINFODATA, &watch);
  set(CURLOPT_NOPROGRESS, 0L);
  auto code = curl_easy_perform(curl);
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  if (code != CURLE_OK)
    result = transfer_error_of(code, details.data());
  else if (status != 200)
    result = api_error_of(status, result.text, operation);
  result.date_ms = date_of_response(curl);
  curl_easy_reset(curl);
  return result;
}

} // namespace covey::client
