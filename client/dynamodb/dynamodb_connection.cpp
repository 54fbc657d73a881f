#include "covey/client/dynamodb/dynamodb_connection.hpp"

#include <ctime>
#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

constexpr size_t max_error_text_bytes = 1000;

uint64_t random_bits() {
  std::random_device device;
  return uint64_t{device()} << 32 | device();
}

dynamodb_response response_of(const core::dynamodb::client_response& x) {
  using kind = dynamodb_response::kind;
  if (x.status == 200)
    return {kind::success, std::string{x.body}};
  auto json = nlohmann::json::parse(x.body, nullptr, false);
  auto member = [&json](const char* name) {
    auto i = json.find(name);
    return i != json.end() && i->is_string()
             ? i->get<std::string>().substr(0, max_error_text_bytes)
             : std::string{};
  };
  auto type = member("__type");
  type.erase(0, type.find('#') + 1);
  auto may_retry = x.status >= 500 || type == "ThrottlingException"
                   || type == "TransactionConflictException";
  return {may_retry ? kind::transient : kind::refused,
          type.empty() ? "HTTP status " + std::to_string(x.status)
                       : member("message") + member("Message"),
          type};
}

} // namespace

dynamodb_connection::dynamodb_connection(const dynamodb_endpoint& to)
  : to_(to), link_(std::chrono::ceil<std::chrono::seconds>(to.timeout)),
    signer_(to_string(to.address), to.key) {}

dynamodb_response dynamodb_connection::call(std::string_view operation,
                                            std::string_view body,
                                            retry_schedule& retries,
                                            bool is_confirmed) {
  using kind = dynamodb_response::kind;
  core::dynamodb::client_request request{
    operation, body, {random_bits(), random_bits()}};
  for (;; ++request.attempt) {
    auto x = send(request);
    auto may_retry
      = x.what == kind::transient || (x.what == kind::lost && is_confirmed);
    if (!may_retry || !retries.pause())
      return x;
  }
}

dynamodb_response
dynamodb_connection::send(const core::dynamodb::client_request& request) {
  if (!link_.is_open())
    link_.connect(to_.address, to_.tls);
  std::string bytes;
  signer_.write(request, std::time(nullptr), bytes);
  link_.send_bytes(bytes);
  bytes.clear();
  while (link_.is_open()) {
    bytes += link_.receive(blocking_connection::wait_slice);
    auto response = core::dynamodb::first_response(bytes);
    if (response && response->status != 0)
      return response_of(*response);
    if (response)
      link_.close("the response is not in DynamoDB's protocol");
  }
  return {dynamodb_response::kind::lost, link_.error()};
}

} // namespace covey::client
