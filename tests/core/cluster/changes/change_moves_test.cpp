// What a change of the members will move.

#define CAF_SUITE core.change_moves

#include "covey/core/cluster/changes/change_moves.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace change_moves_test {

using namespace covey::core;

namespace {

/// n1 to n6 in one data centre; two keyspaces of one group, one of another.
epoch six_members() {
  auto result = test::make_epoch();
  result.members.clear();
  for (auto name : {"n1", "n2", "n3", "n4", "n5", "n6"})
    result.members.push_back(test::make_member(name));
  result.keyspaces.resize(3);
  const char* names[] = {"carts", "photos", "users"};
  for (size_t i = 0; i < 3; ++i) {
    result.keyspaces[i].name = names[i];
    result.keyspaces[i].replication = {};
    result.keyspaces[i].replication.total = i == 2 ? 1 : 3;
  }
  return result;
}

epoch with(const epoch& x, const epoch_change& change) {
  auto made = make_next(x, change);
  CAF_REQUIRE_EQUAL(made.error, "");
  return *made.next;
}

uint32_t slots_of(const epoch& x, member_index m) {
  return ring{x.members, x.keyspaces[0].replication}.slots_of(m)
         + ring{x.members, x.keyspaces[2].replication}.slots_of(m);
}

uint32_t sum(const move_sizes& x) {
  uint32_t result = 0;
  for (const auto& [way, size] : x)
    result += size.slots;
  return result;
}

} // namespace

CAF_TEST(who leaves gives all its slots of each group to the others) {
  auto x = six_members();
  auto leaving = with(x, leave_member{x.members[2].id});
  auto moves = moves_of_change(leaving, x.members[2].id);
  CAF_CHECK_EQUAL(sum(moves), slots_of(x, 2));
  CAF_CHECK_EQUAL(moves.size(), 5u);
  for (const auto& [way, slots] : moves)
    CAF_CHECK(way.first == member_index{2});
}

CAF_TEST(who is gone is not copied from) {
  auto x = six_members();
  auto removed = with(x, remove_member{x.members[2].id});
  auto moves = moves_of_change(removed, x.members[2].id);
  CAF_CHECK_EQUAL(sum(moves), slots_of(x, 2));
  for (const auto& [way, slots] : moves)
    CAF_CHECK(!way.first.has_value());
  auto replaced
    = with(x, replace_member{x.members[2].id, test::make_member("n7")});
  moves = moves_of_change(replaced, replaced.members[6].id);
  auto whole = moves.find({std::nullopt, member_index{6}});
  CAF_REQUIRE(whole != moves.end());
  CAF_CHECK(whole->second.slots > slots_of(x, 2) / 2);
}

CAF_TEST(a change that waits moves what is left when its turn comes) {
  auto x = six_members();
  auto first = with(x, leave_member{x.members[0].id});
  auto both = with(first, leave_member{x.members[1].id});
  auto alone = moves_of_change(both, x.members[0].id);
  CAF_CHECK_EQUAL(sum(alone), sum(moves_of_change(first, x.members[0].id)));
  // By then the first has gone, and the second has taken over some of it.
  auto second = moves_of_change(both, x.members[1].id);
  CAF_CHECK(sum(second) > slots_of(x, 1));
  for (const auto& [way, slots] : second)
    CAF_CHECK(way.second != 0);
}

CAF_TEST(without a change nothing moves) {
  auto x = six_members();
  CAF_CHECK(moves_of_change(x, x.members[0].id).empty());
  auto leaving = with(x, leave_member{x.members[0].id});
  CAF_CHECK(moves_of_change(leaving, x.members[1].id).empty());
}

} // namespace change_moves_test
