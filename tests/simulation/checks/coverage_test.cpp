#define CAF_SUITE simulation.coverage

#include "covey/tests/simulation/checks/coverage.hpp"

#include <caf/test/unit_test.hpp>

namespace coverage_test {

using namespace covey::simulation;

CAF_TEST(only features that are in effect together have met) {
  coverage x;
  x.note({feature::lww, feature::split, feature::crash});
  x.note({feature::lww, feature::join});
  CAF_CHECK(x.has(feature::split, feature::lww));
  CAF_CHECK(x.has(feature::lww, feature::join));
  CAF_CHECK(!x.has(feature::split, feature::join));
  CAF_CHECK(!x.has(feature::split, feature::crash));
  CAF_CHECK_EQUAL(x.report().substr(0, 8), "3 of 296");
}

CAF_TEST(the report names the pairs that no seed has covered) {
  coverage sum;
  for (auto left_out : {feature::mergeable, feature::clean_copy}) {
    feature_set others;
    for (size_t i = 0; i < feature_count; ++i)
      others.insert(static_cast<feature>(i));
    others.erase(left_out);
    coverage seed;
    seed.note(others);
    sum.add_encoded(seed.encode());
  }
  CAF_CHECK_EQUAL(sum.percent(), 99U);
  CAF_CHECK_EQUAL(sum.report(),
                  "295 of 296 pairs of a policy, a fault and a change have "
                  "met\nmergeable has not met: clean-copy\n");
}

} // namespace coverage_test
