// The counters by user.

#define CAF_SUITE frontend.request_accounts

#include "covey/actors/node/clients/request_accounts.hpp"

#include <caf/test/unit_test.hpp>

namespace request_accounts_test {

using namespace covey;

CAF_TEST(users beyond the limit share one name on all workers) {
  request_accounts accounts{2};
  for (uint32_t i = 0; i < 600; ++i) {
    auto& meter = accounts.of_worker(i / 300);
    auto user = meter.users.number_of("user\n" + std::to_string(i % 300));
    meter.count(user, {10, 4'000, i == 0}, 0);
  }
  auto users = accounts.by_user();
  CAF_CHECK_EQUAL(users.size(), counted_users::capacity);
  CAF_CHECK_EQUAL(users.at(counted_users::others).requests, 400u);
  const auto& first = users.at("user?0");
  CAF_CHECK_EQUAL(first.requests, 2u);
  CAF_CHECK_EQUAL(first.errors, 1u);
  CAF_CHECK_EQUAL(first.execution_ns, 8'000u);
  CAF_CHECK_EQUAL(first.waiting_us, 12u);
}

} // namespace request_accounts_test
