// Requests for a slot that moves: every level is met before and after.

#define CAF_SUITE actors.coordinator_moves

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/tests/actors/coordinator/coordinator_fixture.hpp"

#include <algorithm>

namespace coordinator_moves_test {

using namespace covey;
using level = core::consistency_level;

namespace {

/// A key that n1 and `stays` keep, and that goes from `goes` to n4.
struct fixture : test::coordinator_fixture {
  fixture() {
    auto made
      = core::make_next(view->epoch(), core::add_member{make_member("n4")});
    CAF_REQUIRE(made.next);
    next_view([&](core::epoch& e) {
      e = *made.next;
    });
    tell(aut, view_atom::value, view_ptr{view});
    tell(aut, peer_up_atom::value, joins, fourth.handle);
    key = key_where("default", [](const auto& list) {
      return list.moves() && list.is_home(0)
             && (list.before & list.after & 1) != 0 && list[0] == 0;
    });
    auto list = homes_of("default", key);
    CAF_REQUIRE_EQUAL(list.homes, 4u);
    stays = list[1];
    goes = list[2];
    CAF_REQUIRE_EQUAL(list[3], joins);
  }
  static constexpr core::member_index joins = 3;

  test::played_replica& played(core::member_index m) {
    return m == joins ? fourth : *homes[m];
  }
  bool is_asked(core::member_index m) {
    return !played(m).ops.empty();
  }
  void answer(core::member_index m, answer_kind kind) {
    CAF_REQUIRE_EQUAL(played(m).ops.size(), 1u);
    auto op = std::move(played(m).ops[0]);
    played(m).ops.clear();
    reply(m, op, kind, kind == answer_kind::record ? record : std::string{});
  }
  /// Committed and durable here, and sent to the others.
  void put() {
    auto op = request(client_verb::put, key, "value");
    op.as<client_write>().quorum = core::quorum_kind::strict;
    submit(op);
    auto here = take(0);
    commit(here);
    reply(0, here, answer_kind::durable);
    CAF_CHECK(client.answers.empty());
  }
  void get(level at_level) {
    submit(at(request(client_verb::get, key), at_level));
  }

  test::played_replica& fourth = play_replica();
  std::string key;
  core::member_index stays = 0;
  core::member_index goes = 0;
  const std::string record = record_of({{7, 1}});
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(coordinator_moves_tests, fixture)

CAF_TEST(homes that stay are a quorum of both) {
  put();
  answer(stays, answer_kind::durable);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a quorum of before alone acknowledges no put) {
  put();
  answer(goes, answer_kind::durable);
  CAF_CHECK(client.answers.empty());
  answer(joins, answer_kind::durable);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a quorum of after alone acknowledges no put) {
  put();
  answer(joins, answer_kind::durable);
  CAF_CHECK(client.answers.empty());
  answer(goes, answer_kind::durable);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a get asks those that stay and else one of each side) {
  get(level::quorum);
  CAF_CHECK(is_asked(0));
  CAF_CHECK(is_asked(stays));
  CAF_CHECK(!is_asked(goes));
  CAF_CHECK(!is_asked(joins));
  answer(0, answer_kind::record);
  answer(stays, answer_kind::failed);
  CAF_CHECK(is_asked(goes));
  CAF_CHECK(is_asked(joins));
  answer(joins, answer_kind::record);
  CAF_CHECK(client.answers.empty());
  answer(goes, answer_kind::record);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a member that joins answers no get alone) {
  get(level::one);
  answer(0, answer_kind::failed);
  answer(stays, answer_kind::failed);
  answer(joins, answer_kind::record);
  CAF_CHECK(client.answers.empty());
  answer(goes, answer_kind::record);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(who has too few homes on one side is told which side) {
  // Two of four can be reached, but one of the three of before.
  down(stays);
  down(goes);
  get(level::quorum);
  CAF_REQUIRE(answered(errc::unavailable));
  const auto& text = client.answers[0].text;
  CAF_MESSAGE(text);
  CAF_CHECK(text.find("QUORUM needs 2 of 3 replicas from before the membership "
                      "change, 1 reachable (")
            == 0);
  CAF_CHECK(text.find(view->at(stays).name + ": not connected")
            != std::string::npos);
}

CAF_TEST(a member that joins is waited for until its first session) {
  next_view([&](core::epoch& e) {
    auto made = core::make_next(e, core::add_member{make_member("n5")});
    CAF_REQUIRE(made.next);
    e = *made.next;
    // Slots move for it alone.
    std::rotate(e.changes.begin(), e.changes.begin() + 1, e.changes.end());
    e.changes.front().since = e.id;
  });
  tell(aut, view_atom::value, view_ptr{view});
  constexpr core::member_index comes = 4;
  key = key_where("pair", [](const auto& list) {
    return list.moves() && list[0] == 0 && list.is_home(comes);
  });
  auto op = at(request(client_verb::get, key), level::quorum);
  op.keyspace = core::keyspace_id("pair");
  submit(op);
  CAF_CHECK(client.answers.empty());
  CAF_CHECK_EQUAL(asked(), 0u);
  auto& fifth = play_replica();
  tell(aut, peer_up_atom::value, comes, fifth.handle);
  CAF_CHECK_EQUAL(fifth.ops.size(), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace coordinator_moves_test
