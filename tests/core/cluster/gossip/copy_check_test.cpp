#define CAF_SUITE core.copy_check

#include "covey/core/cluster/gossip/copy_check.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace copy_check_test {

using namespace covey::core;
using indexes = std::vector<member_index>;

namespace {

struct fixture {
  epoch current = covey::core::test::make_epoch();
  bool are_connected = true;

  void confirm(copy_check& check, const indexes& members) const {
    for (auto m : members)
      check.confirm(current.members[m].id, current.id);
  }

  bool is_complete(copy_check& check, uint64_t now_ms = 0) const {
    auto is_connected = [this](member_index m) {
      return m != 3 || are_connected;
    };
    return check.is_complete(current, is_connected, now_ms);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(copy_check_tests, fixture)

CAF_TEST(a majority is not enough to confirm a copy) {
  copy_check check{0, false};
  confirm(check, {1, 2});
  CAF_CHECK(!is_complete(check));
  CAF_CHECK(check.awaited(current) == indexes{3});
  confirm(check, {3});
  CAF_CHECK(is_complete(check));
}

CAF_TEST(a copy does not wait for members that are gone or have no vote) {
  current.members[1].state = member_state::removed;
  current.members[2].state = member_state::joining;
  current.members[3].state = member_state::leaving;
  copy_check check{0, true};
  CAF_CHECK(check.awaited(current) == indexes{3});
  auto& change = current.changes.emplace_back();
  change.kind = change_kind::remove;
  change.member = current.members[3].id;
  CAF_CHECK(is_complete(check));
}

CAF_TEST(a copy also waits for the members of a later epoch) {
  copy_check check{0, false};
  check.confirm(current.members[1].id, {1, 2});
  confirm(check, {2, 3});
  CAF_CHECK(!is_complete(check));
  current.id = {1, 2};
  current.members.push_back(covey::core::test::make_member("n5"));
  CAF_CHECK(!is_complete(check));
  confirm(check, {4});
  CAF_CHECK(is_complete(check));
}

CAF_TEST(a copy of a running node needs all members for a while) {
  constexpr auto period = copy_check::settling_ms;
  copy_check check{0, true};
  CAF_CHECK(!is_complete(check, 0));
  confirm(check, {1, 2, 3});
  CAF_CHECK(!is_complete(check, period));
  are_connected = false;
  CAF_CHECK(!is_complete(check, 2 * period));
  are_connected = true;
  CAF_CHECK(!is_complete(check, 3 * period));
  CAF_CHECK(!is_complete(check, 4 * period - 1));
  CAF_CHECK(is_complete(check, 4 * period));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace copy_check_test
