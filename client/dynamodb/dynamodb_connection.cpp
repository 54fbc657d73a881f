#include "covey/client/dynamodb/dynamodb_connection.hpp"

#include "covey/client/common/wall_clock.hpp"
#include "covey/core/base/uuid.hpp"

#include <nlohmann/json.hpp>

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

dynamodb_response dynamodb_response_of(http_response x,
                                       std::string_view operation) {
  switch (x.failure) {
    case http_failure::none:
      if (x.status != 200)
        return api_error_of(x.status, x.body, operation);
      return {call_result::success, std::move(x.body)};
    case http_failure::too_long:
      return {call_result::refused, x.cause};
    case http_failure::untrusted:
      return {call_result::untrusted,
              x.cause
                + " (the certificate needs a trusted CA and the URL's "
                  "host name; 'covey certs DIR --renew --host NAME' adds "
                  "a name to covey's)"};
    case http_failure::not_http:
      return {call_result::lost, "the response is not in DynamoDB's protocol"};
    default:
      return {call_result::lost, x.cause};
  }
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
  : to_(std::move(to)), is_stopped_(std::move(is_stopped)) {}

dynamodb_response dynamodb_connection::call(std::string_view operation,
                                            std::string_view body,
                                            retry_schedule& retries,
                                            bool is_confirmed) {
  auto invocation = core::to_string(core::uuid{random_bits(), random_bits()});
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
    // A certificate that has never been accepted does not pass by itself.
    auto may_pass = x.what != call_result::untrusted || *to_.has_served;
    auto may_retry = x.what == call_result::transient
                     || (is_confirmed && may_pass) || attempt < to_.urls.size();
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
  const auto& url = is_streams && !to_.streams_url.empty()
                      ? to_.streams_url
                      : to_.urls[current_url_];
  http_request request{"POST", url + '/', std::move(headers), body};
  request.signature = {"dynamodb", to_.region, key.id, key.secret, key.token};
  request.tls = to_.tls;
  if (request.tls.ca_file.empty())
    request.tls.ca_file = environment_value("AWS_CA_BUNDLE");
  request.uses_proxy = to_.is_aws;
  request.discards_unsent = true;
  request.max_response_bytes = max_response_bytes;
  request.silence_timeout = to_.timeout;
  request.is_stopped = is_stopped_;
  auto response = link_.send(request);
  auto date_s = response.date_s != 0 ? response.date_s : wall_clock_ms() / 1000;
  auto result = dynamodb_response_of(std::move(response), operation);
  result.date_ms = 1000 * date_s;
  return result;
}

} // namespace covey::client
