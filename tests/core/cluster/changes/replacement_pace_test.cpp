// Pauses for who comes back without its data.

#define CAF_SUITE core.replacement_pace

#include "covey/core/cluster/changes/replacement_pace.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace replacement_pace_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

struct fixture {
  fixture() {
    pace.adopt(x, now_ms);
  }
  /// n3 comes under another id.
  void replace() {
    x.members[2].id = {7, ++last_id};
    pace.adopt(x, now_ms);
  }
  /// Asks every second, as a process does that looks for a place.
  uint64_t wait_s() {
    uint64_t result = 0;
    for (; !pace.objection("n3", now_ms).empty(); ++result)
      now_ms += 1'000;
    return result;
  }

  epoch x = make_epoch();
  replacement_pace pace;
  uint64_t now_ms = 1'000'000;
  uint64_t last_id = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(replacement_pace_tests, fixture)

CAF_TEST(who comes without its data again and again waits longer and longer) {
  std::vector<uint64_t> waits;
  for (int i = 0; i < 9; ++i) {
    waits.push_back(wait_s());
    replace();
  }
  CAF_CHECK_EQUAL(waits,
                  (std::vector<uint64_t>{0, 0, 0, 10, 20, 40, 80, 160, 300}));
  auto why = pace.objection("n3", now_ms);
  CAF_CHECK(why.find("volume") != std::string::npos);
  // One that is told once only.
  CAF_CHECK_EQUAL(pace.objection("n3", now_ms + 1'000), why);
  CAF_CHECK_EQUAL(pace.objection("n2", now_ms), "");
}

CAF_TEST(an hour later it is forgotten) {
  for (int i = 0; i < 6; ++i)
    replace();
  CAF_CHECK(wait_s() > 0);
  now_ms += 3'600'000;
  replace();
  CAF_CHECK_EQUAL(wait_s(), 0u);
}

CAF_TEST(other changes of the members count for nothing) {
  for (int i = 0; i < 10; ++i) {
    ++x.id.number;
    x.members[2].weight = 1 + static_cast<uint32_t>(i) % 2;
    pace.adopt(x, now_ms);
  }
  CAF_CHECK_EQUAL(wait_s(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace replacement_pace_test
