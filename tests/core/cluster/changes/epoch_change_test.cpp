// Changes of an epoch.

#define CAF_SUITE core.epoch_change

#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/ring.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace epoch_change_test {

using namespace covey::core;
using namespace covey::core::test;

// -- keyspaces

CAF_TEST(a keyspace is added in order and once) {
  auto x = make_epoch();
  auto y = after(x, add_keyspace{make_keyspace("photos", 2)});
  CAF_CHECK(y.id == (epoch_id{1, 2}));
  CAF_REQUIRE_EQUAL(y.keyspaces.size(), 3u);
  CAF_CHECK_EQUAL(y.keyspaces[1].name, "photos");
  CAF_CHECK(y.find_keyspace("photos") == &y.keyspaces[1]);
  CAF_CHECK_EQUAL(difference(x, y), "keyspace photos with replication 2");
  CAF_CHECK(contains(why(y, add_keyspace{make_keyspace("photos", 2)}),
                     "already exists"));
}

CAF_TEST(keyspaces that the members cannot hold are refused) {
  auto x = make_epoch();
  CAF_CHECK(contains(why(x, add_keyspace{make_keyspace("photos", 5)}),
                     "exceeds the 4 members"));
  CAF_CHECK(
    contains(why(x, add_keyspace{make_keyspace("a b", 3)}), "invalid name"));
  auto k = make_keyspace("photos", 2);
  k.default_read = {consistency_level::three, 0};
  CAF_CHECK(
    contains(why(x, add_keyspace{k}), "more replicas than replication"));
}

CAF_TEST(defaults of a keyspace are altered and nothing else) {
  auto x = make_epoch();
  alter_keyspace what;
  what.name = "carts";
  what.default_read = consistency{consistency_level::one, 0};
  what.strict_puts = true;
  what.default_ttl_s = 60;
  auto y = after(x, what);
  const auto& k = *y.find_keyspace("carts");
  CAF_CHECK(k.default_read.level == consistency_level::one);
  CAF_CHECK(k.default_write.level == consistency_level::quorum);
  CAF_CHECK(k.strict_puts);
  CAF_CHECK_EQUAL(k.default_ttl_s, 60u);
  CAF_CHECK_EQUAL(difference(x, y), "new defaults for keyspace carts");
  CAF_CHECK(contains(why(y, what), "already"));
  what.name = "nothing";
  CAF_CHECK(contains(why(x, what), "no keyspace named nothing"));
  what.name = "carts";
  what.default_ttl_s = max_default_ttl_s + 1;
  CAF_CHECK(contains(why(x, what), "100 years"));
}

CAF_TEST(what would rewrite data is not altered) {
  auto x = make_epoch();
  alter_keyspace what;
  what.name = "carts";
  // As it is already: no reason to refuse the rest.
  what.replication = replication_spec{3, {}};
  what.strict_puts = true;
  after(x, what);
  what.policy = conflict_policy::lww;
  CAF_CHECK(contains(why(x, what), "policy cannot be changed"));
  what.policy.reset();
  what.hash_tags = true;
  CAF_CHECK(contains(why(x, what), "hash-tag setting cannot be changed"));
}

CAF_TEST(emptying covers the writes above a cutoff that is in the future) {
  constexpr uint64_t hour_us = 3'600'000'000;
  auto x = after(make_epoch(), add_keyspace{make_keyspace("photos", 2)});
  x = after(x, empty_keyspace{"photos", 3 * hour_us, false});
  x = after(x, empty_keyspace{"photos", hour_us, false});
  CAF_CHECK_EQUAL(x.find_keyspace("photos")->emptied_us,
                  3 * hour_us + 1'000'000);
}

CAF_TEST(a keyspace is emptied and removed and comes back empty) {
  auto x = after(make_epoch(), add_keyspace{make_keyspace("photos", 2)});
  auto emptied = after(x, empty_keyspace{"photos", 500, false});
  CAF_CHECK_EQUAL(difference(x, emptied), "keyspace photos is emptied");
  CAF_CHECK_EQUAL(emptied.find_keyspace("photos")->emptied_us, 500u);
  // By a clock that is behind.
  auto removed = after(emptied, empty_keyspace{"photos", 400, true});
  CAF_CHECK_EQUAL(difference(emptied, removed), "keyspace photos is removed");
  CAF_CHECK(removed.find_keyspace("photos")->removed);
  CAF_CHECK_EQUAL(removed.find_keyspace("photos")->emptied_us, 1500u);
  alter_keyspace altered;
  altered.name = "photos";
  altered.strict_puts = true;
  CAF_CHECK(contains(why(removed, altered), "no keyspace named photos"));
  CAF_CHECK(contains(why(removed, empty_keyspace{"photos", 900, true}),
                     "no keyspace named photos"));
  CAF_CHECK(contains(why(removed, add_keyspace{make_keyspace("photos", 3)}),
                     "removed with replication 2"));
  auto again = make_keyspace("photos", 2);
  again.policy = conflict_policy::lww;
  auto y = after(removed, add_keyspace{again});
  CAF_CHECK_EQUAL(difference(removed, y), "keyspace photos with replication 2");
  CAF_CHECK(!y.find_keyspace("photos")->removed);
  CAF_CHECK(y.find_keyspace("photos")->policy == conflict_policy::lww);
  CAF_CHECK_EQUAL(y.find_keyspace("photos")->emptied_us, 2511u);
  again.hash_tags = true;
  CAF_CHECK(contains(why(removed, add_keyspace{again}), "hash tags"));
}

CAF_TEST(the last keyspace is not removed) {
  auto x = make_epoch();
  while (x.keyspaces.size() > 1) {
    auto name = x.keyspaces.back().name;
    x = after(x, empty_keyspace{name, 1, true});
    x.keyspaces.pop_back();
  }
  CAF_CHECK(contains(why(x, empty_keyspace{x.keyspaces[0].name, 1, true}),
                     "the only keyspace"));
}

CAF_TEST(survivors start a generation of their own) {
  auto x = make_epoch();
  x.keyspaces.pop_back();
  x.keyspaces[0].replication.total = 2;
  x = after(x, add_member{make_member("n5")});
  x = after(x, leave_member{id_of(x, "n1")});
  auto y = after(x, force_generation{{id_of(x, "n1"), id_of(x, "n3")}});
  CAF_CHECK(y.id == (epoch_id{2, 4}));
  CAF_CHECK(state_of(y, 0) == member_state::up);
  CAF_CHECK(state_of(y, 1) == member_state::removed);
  CAF_CHECK(state_of(y, 4) == member_state::removed);
  // Who was only joining had nothing to lose.
  CAF_CHECK_EQUAL(y.lost.size(), 2u);
  CAF_REQUIRE_EQUAL(y.changes.size(), 1u);
  CAF_CHECK(y.changes[0].kind == change_kind::recover);
  CAF_CHECK(contains(why(y, cancel_change{y.changes[0].member}), "by force"));
  auto z = after(y, finish(y));
  CAF_CHECK(z.changes.empty());
  CAF_CHECK(contains(difference(y, z), "is fully replicated again"));
  CAF_CHECK(!continues(y, x));
  CAF_CHECK(
    contains(why(x, force_generation{{id_of(x, "n5")}}), "no data of its own"));
  CAF_CHECK(contains(why(x, force_generation{{}}), "no members"));
}

CAF_TEST(survivors hold keyspaces of data centres that are gone) {
  auto x = make_epoch();
  auto dc2 = make_keyspace("far", 0);
  dc2.replication.per_data_centre = {{"dc2", 1}};
  x = after(x, add_keyspace{dc2});
  auto y = after(x, force_generation{{id_of(x, "n1"), id_of(x, "n2")}});
  auto far = y.find_keyspace("far")->replication;
  CAF_CHECK_EQUAL(ring(y.members, far).replicas(), 1u);
  auto who = make_member("n5", "dc2");
  y = after(after(y, finish(y)), add_member{who});
  y = after(y, finish(y));
  CAF_CHECK_EQUAL(ring(y.members, far).slots_of(4), uint32_t{slot_count});
}

CAF_TEST(survivors may be fewer than replicas and no change makes that worse) {
  auto x = make_epoch();
  x.keyspaces.pop_back();
  auto y = after(x, force_generation{{id_of(x, "n1"), id_of(x, "n2")}});
  CAF_CHECK_EQUAL(ring(y.members, x.keyspaces[0].replication).replicas(), 2u);
  CAF_CHECK(contains(why(y, leave_member{id_of(x, "n1")}), "add members"));
  CAF_CHECK(
    contains(why(y, add_keyspace{make_keyspace("photos", 3)}), "add members"));
  y = after(y, add_member{make_member("n5")});
  // Again there would be two, as there are now.
  y = after(y, leave_member{id_of(x, "n1")});
  for (int i = 0; i < 3; ++i)
    y = after(y, finish(y));
  CAF_CHECK(y.changes.empty());
  CAF_CHECK_EQUAL(ring(y.members, x.keyspaces[0].replication).replicas(), 2u);
}

// -- indexes

CAF_TEST(an epoch that shifts indexes or goes back is no continuation) {
  auto x = make_epoch();
  auto y = after(x, add_member{make_member("n5")});
  CAF_CHECK(!continues(y, x));
  CAF_CHECK(!continues(x, x));
  auto z = y;
  z.id.number = 3;
  std::swap(z.members[0], z.members[1]);
  CAF_CHECK(!continues(y, z));
  z = y;
  z.id.number = 3;
  z.cluster = "other";
  CAF_CHECK(!continues(y, z));
  y.members[1].state = member_state::removed;
  z = y;
  z.id.number = 3;
  CAF_CHECK(continues(y, z));
  z.members[1].state = member_state::up;
  CAF_CHECK(!continues(y, z));
}

CAF_TEST(any chain of changes keeps epochs sound and members at their place) {
  std::mt19937_64 random{1};
  for (uint64_t seed = 0; seed < covey::test::long_cases(20); ++seed) {
    auto x = make_epoch();
    auto next_name = 5;
    for (int i = 0; i < 40; ++i) {
      auto some = x.members[random() % x.members.size()].id;
      auto who = make_member("n" + std::to_string(next_name++));
      auto first = x.changes.empty() ? finish_change{some, x.id} : finish(x);
      const epoch_change changes[]
        = {add_member{who},
           leave_member{some},
           remove_member{some},
           replace_member{some, who},
           set_weight{some, static_cast<uint32_t>(1 + random() % 4)},
           first,
           first,
           cancel_change{some}};
      auto y = make_next(x, changes[random() % 8]);
      CAF_REQUIRE(y.next.has_value() == y.error.empty());
      if (!y.next)
        continue;
      CAF_REQUIRE(validate(*y.next).empty());
      CAF_REQUIRE(validate(target_of(*y.next)).empty());
      CAF_REQUIRE(continues(x, *y.next));
      for (const auto& k : y.next->keyspaces)
        CAF_REQUIRE_EQUAL(ring(y.next->members, k.replication).replicas(),
                          k.replication.replicas());
      x = std::move(*y.next);
    }
  }
}

} // namespace epoch_change_test
