// One copy of a put goes to each other data centre.

#define CAF_SUITE actors.coordinator_hand_on

#include "covey/tests/actors/coordinator/coordinator_fixture.hpp"

namespace coordinator_hand_on_test {

using namespace covey;
using level = core::consistency_level;

namespace {

struct fixture : test::coordinator_fixture {
  fixture() {
    auto changed = std::make_shared<core::epoch>(view->epoch());
    changed->members[1].data_centre = "elsewhere";
    changed->members[2].data_centre = "elsewhere";
    tell(aut, view_atom::value,
         view_ptr{std::make_shared<const core::cluster_view>(changed)});
    auto beliefs = std::make_shared<core::liveness_view>();
    beliefs->members.resize(3);
    tell(aut, liveness_atom::value, liveness_ptr{beliefs});
  }
  /// A put at ALL that the shard here has committed.
  void put_committed() {
    submit(at(request(client_verb::put, "k", "v"), level::all));
    auto op = take(0);
    commit(op);
    reply(0, op, answer_kind::durable);
  }
  /// The home that was sent the record, and the other one.
  std::pair<core::member_index, core::member_index> carrier() const {
    return asked(1) > 0 ? std::pair{1, 2} : std::pair{2, 1};
  }
  static replica_op handed(const replica_op& carried) {
    replica_op result;
    result.id = carried.as<record_transfer>().relay_to.at(0).second;
    return result;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(coordinator_hand_on_tests, fixture)

CAF_TEST(one of two homes elsewhere hands on to the other) {
  put_committed();
  auto [first, other] = carrier();
  CAF_CHECK_EQUAL(asked(other), 0u);
  auto write = take(first);
  CAF_REQUIRE_EQUAL(write.as<record_transfer>().relay_to.size(), 1u);
  CAF_CHECK(write.as<record_transfer>().relay_to[0].first
            == view->at(other).id);
  reply(first, write, answer_kind::durable);
  CAF_CHECK(client.answers.empty());
  reply(first, handed(write), answer_kind::durable);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(the record goes directly if the neighbour cannot hand it on) {
  put_committed();
  auto [first, other] = carrier();
  auto write = take(first);
  reply(first, write, answer_kind::durable);
  refuse(first, handed(write), errc::unavailable);
  auto direct = take(other);
  CAF_CHECK_EQUAL(direct.payload(), "the record");
  CAF_CHECK(direct.as<record_transfer>().relay_to.empty());
  reply(other, direct, answer_kind::durable);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a silent neighbour is gone around) {
  put_committed();
  auto [first, other] = carrier();
  take(first);
  tick_after_ms(config.put_patience_us / 2000 - 1);
  CAF_CHECK_EQUAL(asked(other), 0u);
  tick_after_ms(1);
  CAF_CHECK(take(other).payload() == "the record");
}

CAF_TEST(what another node hands on goes to the home and its answer back) {
  auto& asker = play_asker();
  auto op = operation(replica_verb::write, "k", "a record");
  op.as<record_transfer>().relay_to = {{view->at(2).id, op.id}};
  auto unknown = op;
  unknown.id = 77;
  unknown.as<record_transfer>().relay_to = {{{9, 9}, 77}};
  tell(aut, replica_ops{asker.handle, {op, unknown}});
  auto handed = take(2);
  CAF_CHECK_EQUAL(handed.payload(), "a record");
  CAF_CHECK(handed.as<record_transfer>().relay_to.empty());
  CAF_REQUIRE_EQUAL(asker.answers.size(), 1u);
  CAF_CHECK_EQUAL(asker.answers[0].id, 77u);
  CAF_CHECK(asker.answers[0].code == errc::unavailable);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace coordinator_hand_on_test
