#define CAF_SUITE simulation.transaction_history

#include "covey/tests/simulation/checks/transaction_history.hpp"

#include <caf/test/unit_test.hpp>

namespace transaction_history_test {

using namespace covey::simulation;

namespace {

/// A write, a write with an unknown outcome that took effect, and a read.
struct fixture {
  std::deque<transaction_event> events{
    {1, true, 0, 0, 10, 20, false, 1, 0, 1, {1, 5}},
    {2, true, 0, 0, 30, UINT64_MAX, false, 0, 0, 1, {1, 9}},
    {3, false, 0, 0, 50, 60, false, 2, 2, 0, {}}};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(transaction_history_tests, fixture)

CAF_TEST(a serial history passes) {
  CAF_CHECK_EQUAL(check_transactions(events), "");
}

CAF_TEST(a write with an unknown outcome may take effect late) {
  events[2].counter = events[2].seen = 1;
  CAF_CHECK_EQUAL(check_transactions(events), "");
}

CAF_TEST(a lost write is reported) {
  events[0].runs = 0;
  CAF_CHECK_EQUAL(check_transactions(events),
                  "transaction 1 was acknowledged and lost");
}

CAF_TEST(a repeated write is reported) {
  events[1].runs = 2;
  CAF_CHECK_EQUAL(check_transactions(events),
                  "transaction 2 ran twice, or despite its refusal");
}

CAF_TEST(a refused write that took effect is reported) {
  events[1].refused = true;
  CAF_CHECK_EQUAL(check_transactions(events),
                  "transaction 2 ran twice, or despite its refusal");
}

CAF_TEST(a stale read is reported) {
  events[2].counter = events[2].seen = 0;
  CAF_CHECK_EQUAL(check_transactions(events),
                  "transaction 1 is ordered after a later one");
}

CAF_TEST(a read of half a transaction is reported) {
  events[2].seen = 1;
  CAF_CHECK_EQUAL(check_transactions(events),
                  "transaction 3 saw a state that never existed");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace transaction_history_test
