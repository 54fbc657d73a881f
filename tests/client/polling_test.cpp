#define CAF_SUITE client.polling

#include "covey/client/common/polling.hpp"

#include <caf/test/unit_test.hpp>

namespace polling_test {

using namespace covey::client;
using namespace std::chrono_literals;

CAF_TEST(a limit of zero allows exactly one poll) {
  poll_schedule polls{24h, 0ms};
  CAF_CHECK(polls.next());
  CAF_CHECK(polls.has_expired());
  CAF_CHECK(!polls.next());
}

CAF_TEST(polls go on until their limit) {
  for (auto polls : {poll_schedule{1ms}, poll_schedule{1ms, 24h}})
    for (int i = 0; i < 3; ++i)
      CAF_CHECK(polls.next() && !polls.has_expired());
}

} // namespace polling_test
