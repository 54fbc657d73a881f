// A client's side of DynamoDB's HTTP.

#define CAF_SUITE bench.http_messages

#include "covey/bench/peer_load/http_messages.hpp"

#include <caf/test/unit_test.hpp>

namespace http_messages_test {

using namespace covey::bench;

CAF_TEST(a response is complete only with its last byte) {
  std::string text = "HTTP/1.1 400 Bad Request\r\ncontent-LENGTH:  2 \r\n"
                     "Date: today\r\n\r\n{}";
  for (size_t size = 0; size < text.size(); ++size)
    CAF_CHECK(!first_response(text.substr(0, size)));
  auto two = text + text;
  auto response = first_response(two).value_or(client_response{});
  CAF_CHECK_EQUAL(response.status, 400);
  CAF_CHECK(response.body == "{}");
  CAF_CHECK_EQUAL(response.size, text.size());
}

CAF_TEST(other protocols and unbounded responses are refused at once) {
  std::string start = "HTTP/1.1 200 OK\r\n";
  for (const auto& text : {std::string{"-ERR"}, std::string{"HTTP/1.1\r\n\r\n"},
                           start + "Transfer-Encoding: chunked\r\n\r\n",
                           start + "Content-Length: -1\r\n\r\n",
                           start + "Content-Length: 99999999999\r\n\r\n",
                           start + std::string(1 << 16, 'x')}) {
    auto response = first_response(text);
    CAF_CHECK(response && response->status == 0);
  }
}

CAF_TEST(a signer renews its key when the day changes) {
  covey::core::access_key key{"id", "secret"};
  client_request request{"GetItem", "{}", {1, 2}};
  constexpr int64_t midnight_s = int64_t{20'000} * 86'400;
  request_signer running{"host", key};
  std::string before, after, fresh;
  running.write(request, midnight_s - 1, before);
  running.write(request, midnight_s, after);
  request_signer{"host", key}.write(request, midnight_s, fresh);
  CAF_CHECK_EQUAL(after, fresh);
  CAF_CHECK(after.find("Credential=id/20241004/") != std::string::npos);
}

} // namespace http_messages_test
