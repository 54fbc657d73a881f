#define CAF_SUITE simulation.transfer_history

#include "covey/tests/simulation/checks/transfer_history.hpp"

#include <caf/test/unit_test.hpp>

namespace transfer_history_test {

using namespace covey::simulation;
using outcome = transfer::outcome;

std::string check_one(outcome result, int64_t debits, int64_t credits) {
  return check_transfers({{0, 1, 5, result, debits, credits}},
                         {-5 * debits, 5 * credits});
}

CAF_TEST(a transfer with an unknown outcome may be applied or not ) {
  CAF_CHECK_EQUAL(check_one(outcome::unknown, 0, 0), "");
  CAF_CHECK_EQUAL(check_one(outcome::unknown, 1, 1), "");
}

CAF_TEST(each kind of violation is named) {
  CAF_CHECK_EQUAL(check_one(outcome::unknown, 1, 0),
                  "transfer 0 was applied by half");
  CAF_CHECK_EQUAL(check_one(outcome::acknowledged, 2, 2),
                  "transfer 0 was applied twice");
  CAF_CHECK_EQUAL(check_one(outcome::acknowledged, 0, 0),
                  "transfer 0 was acknowledged and lost");
  CAF_CHECK_EQUAL(check_one(outcome::refused, 1, 1),
                  "transfer 0 was refused and applied");
  CAF_CHECK_EQUAL(
    check_transfers({{0, 1, 5, outcome::acknowledged, 1, 1}}, {-5, 0}),
    "account 1 differs from its receipts by -5");
}

} // namespace transfer_history_test
