// Changes of an epoch's members.

#define CAF_SUITE core.member_change

#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/ring/ring.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"

#include <caf/test/unit_test.hpp>

#include <tuple>

namespace member_change_test {

using namespace covey::core;
using namespace covey::core::test;

CAF_TEST(a member joins in two steps and holds slots after the second) {
  auto x = make_epoch();
  auto who = make_member("a0");
  auto y = after(x, add_member{who});
  // Appended, though its name comes first: indexes stay.
  CAF_CHECK(y.find_member("a0") == 4);
  CAF_CHECK(state_of(y, 4) == member_state::joining);
  CAF_CHECK(!votes(y.members[4]));
  CAF_REQUIRE_EQUAL(y.changes.size(), 1u);
  CAF_CHECK(y.changes[0].since == y.id);
  CAF_CHECK(y.find_member("n4") == 3);
  ring before{x.members, x.keyspaces[0].replication};
  ring during{y.members, x.keyspaces[0].replication};
  CAF_CHECK_EQUAL(during.slots_of(4), 0u);
  for (member_index i = 0; i < 4; ++i)
    CAF_CHECK_EQUAL(during.slots_of(i), before.slots_of(i));
  auto z = after(y, finish(y));
  CAF_CHECK(state_of(z, 4) == member_state::up);
  CAF_CHECK(z.changes.empty());
  CAF_CHECK(ring(z.members, x.keyspaces[0].replication).slots_of(4) > 0);
}

CAF_TEST(an id never comes back) {
  auto x = make_epoch();
  auto who = make_member("n5");
  auto y = after(x, add_member{who});
  y = after(y, cancel_change{who.id});
  CAF_CHECK(state_of(y, 4) == member_state::removed);
  CAF_CHECK(!y.find_member("n5"));
  CAF_CHECK(y.find_member(who.id) == 4);
  CAF_CHECK(contains(why(y, add_member{who}), "needs a new id"));
  // The name and the address may.
  who.id = {9, 9};
  y = after(y, add_member{who});
  CAF_CHECK(y.find_member("n5") == 5);
  CAF_CHECK(contains(why(x, add_member{x.members[0]}), "needs a new id"));
}

CAF_TEST(members may trade their addresses) {
  auto x = make_epoch();
  const auto& [n1, n2] = std::tie(x.members[0], x.members[1]);
  auto y = after(
    x, set_addresses{{{n1.id, n2.host, n2.port}, {n2.id, "new.example", 9}}});
  CAF_CHECK_EQUAL(y.members[0].host, n2.host);
  CAF_CHECK_EQUAL(y.members[1].host, "new.example");
  // One that is away does not hold on to its address.
  y = after(x, set_addresses{{{n1.id, n2.host, n2.port}}});
  CAF_CHECK_EQUAL(y.members[0].host, n2.host);
  CAF_CHECK_EQUAL(y.members[1].host, n1.host);
  CAF_CHECK(contains(difference(x, y), "member n1 is at n2.example:7000"));
  CAF_CHECK(
    contains(why(x, set_addresses{{{n1.id, n1.host, n1.port}}}), "already"));
  CAF_CHECK(contains(why(x, set_addresses{{{{7, 7}, "a", 1}}}), "no member"));
}

CAF_TEST(names and addresses of members that are there are taken) {
  auto x = make_epoch();
  auto who = make_member("n1");
  who.id = {9, 9};
  CAF_CHECK(contains(why(x, add_member{who}), "two members have this name"));
  who = make_member("n5");
  who.host = "n1.example";
  CAF_CHECK(contains(why(x, add_member{who}), "address"));
  who = make_member("n5");
  who.weight = 0;
  CAF_CHECK(contains(why(x, add_member{who}), "weight"));
}

CAF_TEST(a member that leaves holds slots and votes until it has gone) {
  auto x = make_epoch();
  x.keyspaces.pop_back();
  auto id = id_of(x, "n2");
  for (epoch_change change :
       {epoch_change{leave_member{id}}, epoch_change{remove_member{id}}}) {
    auto y = after(x, change);
    CAF_CHECK(state_of(y, 1) == member_state::leaving);
    CAF_CHECK(votes(y.members[1]));
    CAF_CHECK(contains(why(y, change), "already has a pending change"));
    auto back = after(y, cancel_change{id});
    CAF_CHECK(state_of(back, 1) == member_state::up);
    auto z = after(y, finish(y));
    CAF_CHECK(state_of(z, 1) == member_state::removed);
    CAF_CHECK(!z.find_member("n2"));
    CAF_CHECK(z.find_member("n3") == 2);
    CAF_CHECK_EQUAL(ring(z.members, {3, {}}).slots_of(1), 0u);
    CAF_CHECK(contains(why(z, change), "was removed"));
  }
}

CAF_TEST(who leaves and who is given up are told apart) {
  auto x = make_epoch();
  x.keyspaces.pop_back();
  auto id = id_of(x, "n2");
  CAF_CHECK_EQUAL(difference(x, after(x, leave_member{id})),
                  "member n2 is leaving");
  auto y = after(x, remove_member{id});
  CAF_CHECK_EQUAL(difference(x, y), "member n2 is being removed");
  CAF_CHECK_EQUAL(difference(y, after(y, finish(y))), "member n2 is removed");
}

CAF_TEST(who is needed for a keyspace cannot leave) {
  auto x = make_epoch();
  // The only one of dc2.
  CAF_CHECK(contains(why(x, leave_member{id_of(x, "n4")}), "dc2"));
  x.keyspaces.pop_back();
  auto y = after(x, leave_member{id_of(x, "n4")});
  // Counted as if the first had gone.
  CAF_CHECK(
    contains(why(y, leave_member{id_of(x, "n3")}), "exceeds the 2 members"));
}

CAF_TEST(a replacement takes name and address of the old under a new id) {
  auto x = make_epoch();
  auto who = x.members[1];
  who.id = {9, 9};
  auto old = x.members[1].id;
  auto y = after(x, replace_member{old, who});
  CAF_CHECK(y.find_member("n2") == 4);
  CAF_CHECK(y.find_member(old) == 1);
  CAF_CHECK(state_of(y, 1) == member_state::leaving);
  CAF_CHECK(state_of(y, 4) == member_state::joining);
  auto z = after(y, finish(y));
  CAF_CHECK(state_of(z, 1) == member_state::removed);
  CAF_CHECK(state_of(z, 4) == member_state::up);
  // One name: the same virtual nodes, so that nothing else moves.
  ring before{x.members, {2, {}}};
  ring later{z.members, {2, {}}};
  CAF_CHECK_EQUAL(later.slots_of(4), before.slots_of(1));
  CAF_CHECK_EQUAL(later.slots_of(0), before.slots_of(0));
  y = after(y, cancel_change{who.id});
  CAF_CHECK(y.find_member("n2") == 1);
  CAF_CHECK(state_of(y, 1) == member_state::up);
  CAF_CHECK(contains(why(x, replace_member{{3, 3}, who}), "no member has id"));
}

CAF_TEST(a weight holds once its change is finished) {
  auto x = make_epoch();
  auto id = id_of(x, "n1");
  auto y = after(x, set_weight{id, 4});
  CAF_CHECK_EQUAL(y.members[0].weight, 1u);
  auto target = target_of(y);
  CAF_CHECK_EQUAL(target.members[0].weight, 4u);
  CAF_CHECK(contains(difference(x, y), "is changing to weight 4"));
  CAF_CHECK(
    contains(why(y, set_weight{id, 5}), "already has a pending change"));
  CAF_CHECK(contains(why(y, leave_member{id}), "already has a pending change"));
  auto finished = after(y, finish(y));
  CAF_CHECK_EQUAL(finished.members[0].weight, 4u);
  auto cancelled = after(y, cancel_change{id});
  CAF_CHECK_EQUAL(cancelled.members[0].weight, 1u);
  CAF_CHECK(contains(why(x, set_weight{id, 1}), "already"));
  CAF_CHECK(contains(why(x, set_weight{id, 65}), "out of range"));
  CAF_CHECK(contains(why(x, set_weight{id, 0}), "out of range"));
}

CAF_TEST(changes wait for each other and finish in their order) {
  auto x = make_epoch();
  auto a = make_member("n5");
  auto b = make_member("n6");
  auto y = after(after(x, add_member{a}), add_member{b});
  CAF_REQUIRE_EQUAL(y.changes.size(), 2u);
  CAF_CHECK(contains(why(y, finish_change{b.id, y.id}), "in progress"));
  // One that waits can be given up as well.
  CAF_CHECK(state_of(after(y, cancel_change{b.id}), 5)
            == member_state::removed);
  auto z = after(y, finish(y));
  // Slots move for it since it is the first.
  CAF_CHECK(z.changes.front().since == z.id);
  CAF_CHECK(contains(why(z, finish_change{b.id, y.id}), "a different change"));
  z = after(z, finish(z));
  CAF_CHECK(z.id == (epoch_id{1, 5}));
  CAF_CHECK(z.changes.empty());
  CAF_CHECK(contains(why(z, finish_change{b.id, z.id}), "in progress"));
  CAF_CHECK(contains(why(z, cancel_change{b.id}), "no pending change"));
  for (size_t i = y.changes.size(); i < max_changes; ++i)
    y = after(y, add_member{make_member("m" + std::to_string(i))});
  CAF_CHECK(contains(why(y, add_member{make_member("m99")}), "wait"));
}

namespace {

/// n1 to n5 in one data centre, and a keyspace of three replicas.
epoch make_wide_epoch() {
  auto x = make_epoch();
  x.keyspaces.pop_back();
  x.members.pop_back();
  x.members.push_back(make_member("n4"));
  x.members.push_back(make_member("n5"));
  return x;
}

} // namespace

CAF_TEST(who dies while it is being changed is given up in its place) {
  auto x = make_wide_epoch();
  auto id = id_of(x, "n2");
  auto who = make_member("n2");
  who.id = {9, 9};
  for (epoch_change change :
       {epoch_change{leave_member{id}}, epoch_change{set_weight{id, 2}}}) {
    auto y = after(after(x, change), leave_member{id_of(x, "n1")});
    auto z = after(y, remove_member{id});
    CAF_REQUIRE_EQUAL(z.changes.size(), 2u);
    CAF_CHECK(z.changes[0].kind == change_kind::remove);
    CAF_CHECK(z.changes[0].member == id);
    // What others have copied from one that leaves is not copied again.
    CAF_CHECK((z.changes[0].since == y.changes[0].since)
              == std::holds_alternative<leave_member>(change));
    CAF_CHECK(
      contains(why(z, remove_member{id}), "already has a pending change"));
    z = after(y, replace_member{id, who});
    CAF_CHECK(z.changes[0].kind == change_kind::replace);
    CAF_CHECK(z.changes[0].since == z.id);
    CAF_CHECK(state_of(after(z, finish(z)), 1) == member_state::removed);
  }
}

CAF_TEST(who dies while it joins hands on its place) {
  auto x = make_wide_epoch();
  auto first = make_member("n6");
  auto second = first;
  second.id = {9, 9};
  auto y = after(x, add_member{first});
  auto z = after(y, replace_member{first.id, second});
  CAF_CHECK(state_of(z, 5) == member_state::removed);
  CAF_REQUIRE_EQUAL(z.changes.size(), 1u);
  CAF_CHECK(z.changes[0].kind == change_kind::join);
  CAF_CHECK(z.changes[0].member == second.id);
  CAF_CHECK(after(y, remove_member{first.id}).changes.empty());
  // The same of one that replaces another, which stays given up.
  auto old = id_of(x, "n2");
  y = after(x, replace_member{old, first});
  z = after(y, replace_member{first.id, second});
  CAF_CHECK(z.changes[0].kind == change_kind::replace);
  CAF_CHECK(z.changes[0].member == second.id);
  CAF_CHECK(z.changes[0].other == old);
  z = after(y, remove_member{first.id});
  CAF_CHECK(z.changes[0].kind == change_kind::remove);
  CAF_CHECK(z.changes[0].member == old);
}

CAF_TEST(who is given up while it gains slots is lost to later changes) {
  auto x = make_wide_epoch();
  auto n1 = id_of(x, "n1");
  auto n2 = id_of(x, "n2");
  auto y = after(after(x, remove_member{n1}), remove_member{n2});
  auto z = after(y, finish(y));
  CAF_CHECK(z.lost == std::vector<uuid>{n2});
  CAF_CHECK(contains(why(z, cancel_change{n2}), "reads would miss"));
  CAF_CHECK(after(z, finish(z)).lost.empty());
  // Until then its place may be somebody else's.
  CAF_CHECK(after(y, cancel_change{n2}).lost.empty());
}

CAF_TEST(a change that does without data is not cancelled) {
  auto x = make_wide_epoch();
  auto who = make_member("n6");
  auto y = after(x, replace_member{id_of(x, "n1"), who});
  y = after(y, set_weight{id_of(x, "n5"), 3});
  y = after(y, accept_loss{{id_of(x, "n1")}});
  CAF_CHECK(contains(why(y, cancel_change{who.id}), "cannot be cancelled"));
  CAF_CHECK_EQUAL(why(y, cancel_change{id_of(x, "n5")}), "");
  // Also if the new member is gone: the loss stays accepted.
  auto z = after(y, remove_member{who.id});
  CAF_CHECK(z.lost == y.lost);
  CAF_CHECK(z.changes[0].member == id_of(x, "n1"));
  y = after(after(x, add_member{who}), accept_loss{{id_of(x, "n1")}});
  z = after(y, remove_member{who.id});
  CAF_CHECK(z.lost == y.lost);
  CAF_CHECK(z.changes[0].kind == change_kind::recover);
  CAF_CHECK(after(z, finish(z)).changes.empty());
}

CAF_TEST(every epoch on the way must hold all keyspaces) {
  auto x = make_epoch();
  x.keyspaces.pop_back();
  x.keyspaces[0].replication.total = 2;
  x.members.pop_back();
  x = after(x, leave_member{id_of(x, "n1")});
  x = after(x, add_member{make_member("n5")});
  // There are three members now, and will be in the end, but not in between.
  keyspace wide;
  wide.name = "wide";
  wide.replication.total = 3;
  CAF_CHECK(contains(why(x, add_keyspace{wide}), "exceeds the 2 members"));
  auto y = after(x, finish(x));
  CAF_CHECK(contains(why(y, add_keyspace{wide}), "exceeds the 2 members"));
  CAF_CHECK_EQUAL(why(after(y, finish(y)), add_keyspace{wide}), "");
}

CAF_TEST(who joins comes before who leaves once another one is gone) {
  auto x = make_epoch();
  x.members = {make_member("n1"), make_member("n2"), make_member("n3"),
               make_member("n4"), make_member("n5")};
  x.keyspaces.resize(1);
  auto y = after(x, leave_member{x.members[0].id});
  y = after(y, leave_member{x.members[1].id});
  y = after(y, add_member{make_member("n6")});
  y = after(y, remove_member{x.members[2].id});
  // Without n3, and then without the two that leave, three would be missing.
  y = after(y, make_way{y.changes[0].member, y.changes[0].since});
  CAF_CHECK(y.changes[0].member == x.members[2].id);
  CAF_CHECK(y.changes[1].kind == change_kind::join);
  while (!y.changes.empty())
    y = after(y, finish(y));
}

} // namespace member_change_test
