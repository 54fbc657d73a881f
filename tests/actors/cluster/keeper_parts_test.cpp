// The parts of the epoch keeper, each driven directly and without its actor.

#define CAF_SUITE actors.keeper_parts

#include "covey/tests/actors/cluster/keeper_fixture.hpp"
#include "covey/tests/core/failed_check.hpp"

namespace keeper_parts_test {

using namespace covey;
using core::paxos_verb;
using core::test::fails_check;

namespace {

struct fixture : test::keeper_fixture {
  fixture() {
    kill(aut);
    peers.set_link(0, n1.handle);
    rounds.start();
    settle();
  }
  /// The parts send from outside the actor, whose last context is gone by then.
  void settle() {
    sched.run();
    cx.self->context(nullptr);
  }
  core::epoch with_keyspace(const core::epoch& from, const char* name) {
    core::add_keyspace change;
    change.what.name = name;
    change.what.replication.total = 3;
    return after(from, change);
  }
  /// The claim by which n1 removes n3.
  core::claimant claim_of_n1() {
    return {after(core::force_generation{
              {first->members[0].id, first->members[1].id}}),
            ballot_of(0, 1)};
  }

  keeper_context cx{
    &deref<epoch_keeper_actor::base>(play_epoch_keeper().handle),
    {},
    node,
    caf::actor_cast<row_keeper_actor>(shard.handle)};
  std::vector<core::epoch_id> replaced;
  epoch_store store{cx, [this](const core::epoch& before) {
                      replaced.push_back(before.id);
                    }};
  epoch_peers peers{cx, store};
  epoch_rounds rounds{cx, store, peers};
  epoch_claims claims{cx, store, peers, rounds};
  core::epoch second = with_keyspace(*first, "photos");
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(keeper_parts_tests, fixture)

CAF_TEST(the store adopts an epoch only when it is on disk) {
  shard.saves_rows = false;
  store.commit(second);
  settle();
  CAF_CHECK(store.newest() == first && replaced.empty());
  shard.saves_rows = true;
  pass_ms(cx.config.retry_ms);
  settle();
  store.tick();
  settle();
  CAF_CHECK(store.newest()->id == second.id && !store.saving());
  CAF_CHECK_EQUAL(replaced.size(), 1u);
}

CAF_TEST(the store skips an epoch that is overtaken while it is written) {
  auto third = with_keyspace(second, "videos");
  store.commit(second);
  store.commit(third);
  store.commit(second);
  settle();
  CAF_CHECK(store.newest()->id == third.id);
  CAF_CHECK(replaced == std::vector<core::epoch_id>{first->id});
}

CAF_TEST(a peer that is ahead is asked and one that is behind is told) {
  peers.receive(0, {second.id, {}});
  settle();
  CAF_CHECK(word(0).value().id == first->id && word(0).value().epoch.empty());
  peers.receive(0, word_of(second));
  settle();
  peers.receive(0, {first->id, {}});
  settle();
  CAF_CHECK(word(0).value().epoch == core::encode(second));
}

CAF_TEST(a vote is published at once and sent when it is on disk) {
  core::paxos_message accept{
    paxos_verb::accept, second.id, ballot_of(0, 1), {}, core::encode(second)};
  CAF_CHECK_EQUAL(node->cluster.voted_epoch.load(), first->id.number);
  shard.saves_rows = false;
  rounds.receive(0, accept);
  CAF_CHECK_EQUAL(node->cluster.voted_epoch.load(), second.id.number);
  settle();
  CAF_CHECK(!heard(0, paxos_verb::accepted));
  shard.saves_rows = true;
  rounds.receive(0, accept);
  settle();
  CAF_CHECK(heard(0, paxos_verb::accepted).has_value());
}

CAF_TEST(a promised claim bars older epochs until it is withdrawn) {
  auto claim = claim_of_n1().claim();
  claims.receive(0, claim);
  settle();
  CAF_CHECK(heard(0, paxos_verb::claimed).has_value());
  store.commit(second);
  CAF_CHECK(!store.saving());
  claim.verb = paxos_verb::withdrawn;
  claims.receive(0, claim);
  store.commit(second);
  settle();
  CAF_CHECK(store.newest()->id == second.id);
}

CAF_TEST(a claim that bars the epoch being saved fails a check) {
  CAF_CHECK(fails_check("claim.bars", [this] {
    store.commit(second);
    store.claim = core::generation_claim{{{2, 2}, ballot_of(0, 1), {}, {}}};
    settle();
  }));
}

CAF_TEST(an acceptor or proposer of an outdated instance fails a check) {
  rounds.proposer();
  store.commit(second);
  settle();
  CAF_CHECK(fails_check("proposer_->instance()", [this] {
    rounds.flush();
  }));
  node->disk.doubt.resume(node->wall_us());
  CAF_CHECK(fails_check("acceptor_.state().instance", [this] {
    rounds.review_vote();
  }));
}

CAF_TEST(a vote above its promise fails a check) {
  CAF_CHECK(fails_check("is_consistent", [this] {
    rounds.start({second.id, ballot_of(0, 1), ballot_of(0, 2), "value"});
  }));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace keeper_parts_test
