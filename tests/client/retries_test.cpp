#define CAF_SUITE client.retries

#include "covey/client/common/retries.hpp"

#include <caf/test/unit_test.hpp>

#include <vector>

namespace retries_test {

using covey::errc;
using covey::client::is_transient;
using covey::client::retry_schedule;
using covey::client::with_retries;

struct response {
  errc code;
};

CAF_TEST(a request is retried until its error is not transient) {
  std::vector<errc> codes{errc::overloaded, errc::connection_lost,
                          errc::permission_denied, errc::none};
  size_t attempts = 0;
  auto last = with_retries([&] {
    return response{codes.at(attempts++)};
  });
  CAF_CHECK(last.code == errc::permission_denied);
  CAF_CHECK_EQUAL(attempts, 3u);
}

CAF_TEST(a stopped operation returns its last error) {
  size_t attempts = 0;
  auto request = [&attempts] {
    ++attempts;
    return response{errc::unavailable};
  };
  auto last = with_retries(request, is_transient, [&attempts] {
    return attempts == 2;
  });
  CAF_CHECK(last.code == errc::unavailable);
  CAF_CHECK_EQUAL(attempts, 2u);
}

CAF_TEST(no attempt is scheduled after the deadline) {
  retry_schedule expired{std::chrono::milliseconds{0}};
  CAF_CHECK(!expired.pause());
  CAF_CHECK(!expired.next_attempt());
}

CAF_TEST(pauses grow to between half a second and a second) {
  retry_schedule retries{std::chrono::hours{1}};
  for (int i = 0; i < 10; ++i)
    CAF_CHECK(retries.next_attempt().has_value());
  auto before = retry_schedule::clock::now();
  auto due = retries.next_attempt().value();
  CAF_CHECK(due >= before + std::chrono::milliseconds{500});
  CAF_CHECK(due <= retry_schedule::clock::now() + std::chrono::seconds{1});
}

} // namespace retries_test
