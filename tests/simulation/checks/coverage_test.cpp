#define CAF_SUITE simulation.coverage

#include "covey/tests/simulation/checks/coverage.hpp"

#include <caf/test/unit_test.hpp>

namespace coverage_test {

using namespace covey::simulation;

constexpr auto plain = pair_scope::without_mechanisms;

/// The sum of two seeds, each of which lacks one of these features.
coverage sweep_without_pair(feature x, feature y) {
  coverage sum;
  for (auto left_out : {x, y}) {
    feature_set others;
    for (size_t i = 0; i < feature_count; ++i)
      others.insert(static_cast<feature>(i));
    others.erase(left_out);
    coverage seed;
    seed.note(others);
    sum.add_encoded(seed.encode());
  }
  return sum;
}

CAF_TEST(only features that are in effect together have met) {
  coverage x;
  x.note({feature::lww, feature::split, feature::crash});
  x.note({feature::lww, feature::join});
  x.note({feature::lww, feature::join});
  CAF_CHECK_EQUAL(x.count(feature::split, feature::lww), 1U);
  CAF_CHECK_EQUAL(x.count(feature::lww, feature::join), 2U);
  CAF_CHECK_EQUAL(x.count(feature::split, feature::join), 0U);
  CAF_CHECK_EQUAL(x.report(plain).substr(0, 8), "3 of 296");
}

CAF_TEST(the report names the pairs that no seed has covered) {
  auto sum = sweep_without_pair(feature::mergeable, feature::clean_copy);
  CAF_CHECK_EQUAL(sum.percent(plain), 99U);
  CAF_CHECK_EQUAL(sum.report(plain),
                  "295 of 296 pairs of a policy, a fault and a change have "
                  "met\nmergeable has not met: clean-copy\n");
  CAF_CHECK(sum.have_all_mechanisms_met());
}

CAF_TEST(a sweep notices two mechanisms that never overlapped) {
  auto sum = sweep_without_pair(feature::relay, feature::feed);
  CAF_CHECK(!sum.have_all_mechanisms_met());
  CAF_CHECK_EQUAL(sum.count(feature::damage, feature::restore), 2U);
  CAF_CHECK_EQUAL(sum.report(pair_scope::with_mechanisms),
                  "374 of 375 pairs of a mechanism and another feature have "
                  "met\nrelays has not met: feeds\n");
}

} // namespace coverage_test
