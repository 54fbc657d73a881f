// Which members have a feature.

#define CAF_SUITE core.feature_support

#include "covey/core/cluster/ring/feature_support.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace feature_support_test {

using namespace covey::core;

namespace {

/// As member 0 of four sees it.
feature_support quotas_among(const std::vector<uint32_t>& formats,
                             const epoch& x = covey::core::test::make_epoch()) {
  return support_of(feature::quotas, x, 0, [&formats](member_index m) {
    return formats.at(m);
  });
}

} // namespace

CAF_TEST(a node does not wait for its own report) {
  auto x = quotas_among({0, 15, 15, 16});
  CAF_CHECK(x.by_all() && x.by_majority());
}

CAF_TEST(a silent minority stops only what needs all members) {
  auto x = quotas_among({0, 15, 0, 15});
  CAF_CHECK(!x.by_all() && x.by_majority() && !x.older);
  CAF_CHECK(!quotas_among({0, 15, 0, 0}).by_majority());
}

CAF_TEST(one older member stops a feature and is named) {
  CAF_CHECK(!quotas_among({0, 15, 15, 14}).by_majority());
  auto x = quotas_among({0, 0, 14, 4});
  CAF_CHECK(x.older == member_index{2});
  CAF_CHECK_EQUAL(x.lagging.size(), 3U);
}

CAF_TEST(removed members do not count) {
  auto x = covey::core::test::make_epoch();
  x.members[3].state = member_state::removed;
  CAF_CHECK(quotas_among({0, 15, 15, 4}, x).by_all());
  CAF_CHECK(quotas_among({0, 15, 0, 0}, x).by_majority());
}

} // namespace feature_support_test
