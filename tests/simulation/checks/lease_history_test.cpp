#define CAF_SUITE simulation.lease_history

#include "covey/tests/simulation/checks/lease_history.hpp"

#include <caf/test/unit_test.hpp>

namespace lease_history_test {

using namespace covey::simulation;

namespace {

/// Client a takes the lease from 10 to 20.
struct fixture {
  lease_history history{{{{10, 20, true}, "k", false, "a"}}, {}, 0};

  void add(bool is_read, const char* holder) {
    history.events.push_back({{50, 60, true}, "k", is_read, holder});
  }
  bool reports(const char* what) const {
    return check_leases(history).find(what) != std::string::npos;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(lease_history_tests, fixture)

CAF_TEST(a second holder needs a reset between the two) {
  add(false, "b");
  history.resets = {{1, 5, true}, {70, 80, true}};
  CAF_CHECK(reports("two holders"));
  history.resets.push_back({2, UINT64_MAX, false});
  CAF_CHECK_EQUAL(check_leases(history), "");
}

CAF_TEST(a lease must be found unless a reset can have ended it) {
  add(true, "");
  history.resets = {{1, 5, true}};
  CAF_CHECK(reports("lost or expires early"));
  history.clock_error_us = 5;
  CAF_CHECK_EQUAL(check_leases(history), "");
}

CAF_TEST(a lease must be gone after a reset that succeeded) {
  add(true, "a");
  history.resets = {{30, 40, false}, {15, 40, true}, {30, 55, true}};
  CAF_CHECK_EQUAL(check_leases(history), "");
  history.resets.push_back({30, 40, true});
  CAF_CHECK(reports("survives a reset"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace lease_history_test
