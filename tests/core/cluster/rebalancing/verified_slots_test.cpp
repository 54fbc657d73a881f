// Which gained slots are done, and when they are recorded on disk.

#define CAF_SUITE core.verified_slots

#include "covey/core/cluster/rebalancing/verified_slots.hpp"
#include "covey/tests/core/failed_check.hpp"

#include <caf/test/unit_test.hpp>

namespace verified_slots_test {

using namespace covey::core;
using covey::core::test::fails_check;

namespace {

using slots = std::vector<group_slot>;

/// An earlier process has recorded b, and a slot that is no longer gained.
struct fixture {
  fixture() {
    for (const auto& x : {a, b, c})
      if (subject.add(x, {b, other}))
        to_copy.push_back(x);
  }

  const group_slot a{1, 1}, b{1, 2}, c{1, 3}, other{2, 1};
  const epoch_id since{1, 7};
  verified_slots subject;
  slots to_copy;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(verified_slots_tests, fixture)

CAF_TEST(recorded slots are neither copied nor saved again) {
  CAF_CHECK(to_copy == (slots{a, c}));
  CAF_CHECK_EQUAL(subject.done(), 1u);
  CAF_CHECK(!subject.begin_save(since, true));
  CAF_CHECK(verified_slots{}.is_complete());
}

CAF_TEST(the copy is complete only when every slot is on disk) {
  subject.finish(a);
  CAF_CHECK(!subject.begin_save(since, false));
  auto record = subject.begin_save(since, true).value();
  CAF_CHECK(record.since == since);
  CAF_CHECK(record.done == (slots{a, b}));
  subject.finish(c);
  CAF_CHECK(!subject.begin_save(since, true));
  subject.end_save(true);
  CAF_CHECK(!subject.is_complete());
  for (auto written : {false, true}) {
    CAF_REQUIRE(subject.begin_save(since, false));
    subject.end_save(written);
    CAF_CHECK_EQUAL(subject.is_complete(), written);
  }
}

CAF_TEST(finishing a slot that is not pending fails a check) {
  subject.finish(a);
  for (const auto& x : {a, b, other})
    CAF_CHECK(fails_check("pending_.count(what) != 0", [&] {
      subject.finish(x);
    }));
}

CAF_TEST(ending a save that has not begun fails a check) {
  subject.finish(a);
  CAF_CHECK(fails_check("saved_ < saving_", [&] {
    subject.end_save(true);
  }));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace verified_slots_test
