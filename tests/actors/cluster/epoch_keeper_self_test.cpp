// The epoch keeper's care for its own node: its vote, and its address.

#define CAF_SUITE actors.epoch_keeper_self

#include "covey/tests/actors/cluster/keeper_fixture.hpp"

namespace epoch_keeper_self_test {

using namespace covey;
using core::paxos_verb;

namespace {

using fixture = test::keeper_fixture;

core::epoch_change new_keyspace() {
  core::add_keyspace result;
  result.what.name = "photos";
  result.what.replication.total = 3;
  return result;
}

const core::epoch_id second{1, 2};

/// So many that places are used again.
void list_many(core::epoch& x) {
  while (x.members.size() <= core::members_before_reuse) {
    x.members.push_back(
      fixture::make_member("x" + std::to_string(x.members.size())));
    x.members.back().state = core::member_state::removed;
  }
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(epoch_keeper_self_tests, fixture)

CAF_TEST(who has lost a disk casts no vote) {
  connect(0);
  node->disk.doubt.resume(node->wall_us());
  give(0, {paxos_verb::prepare, second, ballot_of(0, 3), {}, {}});
  CAF_CHECK(!heard(0, paxos_verb::promised));
  CAF_CHECK_EQUAL(shard.saves, 0);
  propose(new_keyspace());
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].code == errc::unavailable);
}

CAF_TEST(who may have forgotten a vote does not get it back for that epoch) {
  connect(0);
  node->disk.doubt.resume(node->wall_us());
  live_ms(50);
  node->disk.doubt.resolve();
  give(0, {paxos_verb::prepare, second, ballot_of(0, 3), {}, {}});
  CAF_CHECK(!heard(0, paxos_verb::promised));
  restart();
  connect(0);
  give(0, {paxos_verb::prepare, second, ballot_of(0, 4), {}, {}});
  CAF_CHECK(!heard(0, paxos_verb::promised));
}

CAF_TEST(who has all again has the members come to another epoch) {
  connect(0);
  connect(2);
  node->disk.doubt.resume(node->wall_us());
  live_ms(2'000);
  CAF_CHECK(!heard(0, paxos_verb::prepare));
  node->disk.doubt.resolve();
  live_ms(2'000);
  CAF_CHECK(heard(0, paxos_verb::prepare).has_value());
  // Nobody can vote: the others may have forgotten as much.
  live_ms(60'000);
  give(0, {paxos_verb::prepare, second, ballot_of(0, 90), {}, {}});
  CAF_CHECK(heard(0, paxos_verb::promised).has_value());
}

CAF_TEST(a node that has moved has the members decide where it is) {
  node->cluster.addresses.own
    = {node->me().id, node->me().host, node->me().port};
  connect(0);
  live_ms(50);
  CAF_CHECK(!heard(0, paxos_verb::prepare));
  node->cluster.addresses.own.port = 9999;
  live_ms(2'000);
  CAF_CHECK(heard(0, paxos_verb::prepare).has_value());
}

CAF_TEST(who was removed so long ago that its place was given away ends) {
  auto ended = 0;
  node->hooks.on_removed = [&ended] {
    ++ended;
  };
  connect(0);
  auto other = *first;
  other.id.number = 900;
  other.members[1] = make_member("n2");
  other.members[1].id = {9, 9};
  // So few are listed that no place was ever used again: it is of others.
  give(0, word_of(other));
  CAF_CHECK_EQUAL(ended, 0);
  list_many(other);
  give(0, word_of(other));
  CAF_CHECK_EQUAL(ended, 1);
  CAF_CHECK(!on_disk().has_value());
}

CAF_TEST(who knows nobody but those of long ago has lost its disk) {
  auto lost = 0;
  node->hooks.on_removed = node->hooks.on_disk_whole = [] {
    CAF_FAIL("it is a member");
  };
  node->hooks.on_disk_lost = [&lost](const std::string&) {
    ++lost;
  };
  connect(0);
  auto other = *first;
  other.id.number = 900;
  other.members[2].id = {9, 8};
  give(0, word_of(other));
  CAF_CHECK_EQUAL(lost, 0);
  list_many(other);
  give(0, word_of(other));
  CAF_CHECK_EQUAL(lost, 1);
  CAF_CHECK(node->disk.doubt.is_raised());
  CAF_CHECK(!on_disk().has_value());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace epoch_keeper_self_test
