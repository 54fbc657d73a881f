// What an operator is kept from doing to members.

#define CAF_SUITE core.change_guard

#include "covey/core/cluster/changes/change_guard.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace change_guard_test {

using namespace covey::core;

namespace {

struct fixture {
  std::string about(const epoch_change& change, health state) {
    seen.members.resize(2);
    seen.members[1].state = state;
    return objection(x, change, seen);
  }

  epoch x = test::make_epoch();
  uuid n2 = x.members[1].id;
  liveness_view seen;
};

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(change_guard_tests, fixture)

CAF_TEST(only who is down is given up) {
  for (const epoch_change& change :
       {epoch_change{remove_member{n2}},
        epoch_change{replace_member{n2, test::make_member("n9")}}}) {
    CAF_CHECK(contains(about(change, health::up), "member n2 is up"));
    CAF_CHECK(contains(about(change, health::up), "decommission"));
    CAF_CHECK(contains(about(change, health::suspect), "may still be running"));
    CAF_CHECK_EQUAL(about(change, health::down), "");
    // Before anything is known of it.
    CAF_CHECK(!objection(x, change, {}).empty());
  }
}

CAF_TEST(only who is down cannot hand over its slots) {
  CAF_CHECK_EQUAL(about(leave_member{n2}, health::up), "");
  CAF_CHECK_EQUAL(about(leave_member{n2}, health::suspect), "");
  CAF_CHECK(contains(about(leave_member{n2}, health::down), "covey remove"));
}

CAF_TEST(by force go those who are away and stay those who are there) {
  force_generation change;
  for (auto m : {0, 2, 3})
    change.survivors.push_back(x.members[m].id);
  CAF_CHECK(contains(about(change, health::up), "member n2 is up"));
  CAF_CHECK_EQUAL(about(change, health::suspect), "");
  CAF_CHECK_EQUAL(about(change, health::down), "");
  change.survivors.push_back(n2);
  CAF_CHECK(contains(about(change, health::suspect), "are unreachable: n2"));
}

CAF_TEST(other changes are nothing to object to) {
  CAF_CHECK_EQUAL(about(set_weight{n2, 2}, health::down), "");
  CAF_CHECK_EQUAL(about(cancel_change{n2}, health::up), "");
  CAF_CHECK_EQUAL(about(add_member{test::make_member("n9")}, health::up), "");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace change_guard_test
