// How the epoch keeper decides, and what it keeps.

#define CAF_SUITE actors.epoch_keeper

#include "covey/tests/actors/cluster/keeper_fixture.hpp"

namespace epoch_keeper_test {

using namespace covey;
using core::paxos_message;
using core::paxos_verb;

namespace {

using fixture = test::keeper_fixture;

core::epoch_change add(const std::string& name, uint32_t replicas = 3) {
  core::add_keyspace result;
  result.what.name = name;
  result.what.replication.total = replicas;
  return result;
}

const core::epoch_id second{1, 2};

} // namespace

CAF_TEST_FIXTURE_SCOPE(epoch_keeper_tests, fixture)

CAF_TEST(a change is decided by a majority saved and told to all) {
  connect(0);
  connect(2);
  propose(add("photos"));
  promise(0);
  CAF_CHECK(!on_disk());
  accept(0);
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].code == errc::none);
  CAF_CHECK(outcomes[0].id == second);
  CAF_CHECK_EQUAL(outcomes[0].plan, "keyspace photos with replication 3");
  CAF_CHECK(outcomes[0].before == first);
  CAF_REQUIRE(outcomes[0].made != nullptr);
  CAF_CHECK(outcomes[0].made->id == second);
  CAF_REQUIRE(on_disk().has_value());
  CAF_CHECK(on_disk()->find_keyspace("photos") != nullptr);
  for (auto m : {0, 2}) {
    auto told = word(static_cast<core::member_index>(m));
    CAF_REQUIRE(told.has_value());
    CAF_CHECK(told->id == second);
    CAF_CHECK_EQUAL(told->epoch, core::encode_delta(*first, *on_disk()));
  }
  CAF_CHECK_EQUAL(node->worker.counters.epoch_number.load(), 2u);
}

CAF_TEST(peers are sent deltas) {
  auto base = after(add("albums"));
  shard.rows = {{epoch_store::epoch_name, core::encode(base)}};
  restart();
  connect(0);
  connect(2);
  propose(add("photos"));
  promise(0);
  auto next = after(base, add("photos"));
  auto delta = core::encode_delta(base, next);
  CAF_CHECK(heard(0, paxos_verb::accept).value().value == delta);
  CAF_CHECK(heard(2, paxos_verb::accept).value().value == delta);
  accept(0);
  CAF_CHECK(word(0).value().epoch == delta);
  CAF_CHECK(word(2).value().epoch == delta);
}

CAF_TEST(the second epoch is proposed whole because first epochs may differ) {
  connect(0);
  propose(add("photos"));
  promise(0);
  CAF_CHECK(heard(0, paxos_verb::accept).value().value
            == core::encode(after(add("photos"))));
}

CAF_TEST(a leaving proposer adopts its removal after the voters that remain) {
  auto leaving = *first;
  for (auto& k : leaving.keyspaces)
    k.replication.total = 1;
  leaving
    = after(leaving,
            core::change_members{core::change_members::verb::leave,
                                 {first->members[0].id, first->members[1].id}});
  shard.rows = {{epoch_store::epoch_name, core::encode(leaving)}};
  restart();
  connect(0);
  connect(2);
  core::finish_change finish{first->members[0].id, second};
  auto last = after(leaving, finish);
  propose(finish);
  promise(0);
  accept(0);
  CAF_CHECK(on_disk().value().id == second);
  CAF_CHECK(word(0).value().id == second);
  CAF_CHECK(word(2).value().epoch == core::encode_delta(leaving, last));
  give(2, word_of(last));
  CAF_CHECK(on_disk().value().id == last.id);
  CAF_CHECK(word(0).value().id == last.id);
}

CAF_TEST(a prepare that overtakes the previous epoch is answered after it) {
  connect(0);
  give(0, {paxos_verb::prepare, {1, 3}, ballot_of(0, 3), {}, {}});
  CAF_CHECK(!heard(0, paxos_verb::promised));
  give(0, word_of(after(*first, add("photos"))));
  CAF_CHECK(heard(0, paxos_verb::promised).has_value());
}

CAF_TEST(nothing is decided by a minority and the client is told so) {
  connect(0);
  propose(add("photos"));
  CAF_CHECK(heard(0, paxos_verb::prepare).has_value());
  live_ms(2500);
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].code == errc::unavailable);
  // Taken back: what is promised later leads to nothing.
  n1.frames.clear();
  live_ms(3000);
  promise(0);
  CAF_CHECK(!heard(0, paxos_verb::accept));
  CAF_CHECK(!on_disk());
}

CAF_TEST(who reaches no majority says so at once) {
  propose(add("photos"));
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].code == errc::unavailable);
  CAF_CHECK_EQUAL(outcomes[0].text,
                  "1 of 3 voting members are reachable, but 2 are needed; "
                  "start or reconnect the others");
}

CAF_TEST(a change that was sent to be accepted may be made yet) {
  connect(0);
  propose(add("photos"));
  promise(0);
  live_ms(2500);
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].code == errc::timed_out);
}

CAF_TEST(changes that do not apply are refused and plans decide nothing) {
  connect(0);
  propose(add("default"));
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].code == errc::change_refused);
  CAF_CHECK(outcomes[0].before == first);
  CAF_CHECK(outcomes[0].made == nullptr);
  propose(add("photos"), true);
  CAF_REQUIRE_EQUAL(outcomes.size(), 2u);
  CAF_CHECK(outcomes[1].code == errc::none);
  CAF_CHECK(outcomes[1].id == second);
  CAF_CHECK(!heard(0, paxos_verb::prepare));
}

CAF_TEST(who is joining has no vote and may propose) {
  auto joining = *first;
  joining.id = second;
  for (auto& k : joining.keyspaces)
    k.replication.total = 2;
  joining.members[1].state = core::member_state::joining;
  joining.changes
    = {{core::change_kind::join, joining.members[1].id, {}, 0, second}};
  CAF_REQUIRE(core::validate(joining).empty());
  shard.rows = {{epoch_store::epoch_name, core::encode(joining)}};
  restart();
  connect(0);
  connect(2);
  propose(core::set_weight{joining.members[0].id, 2});
  promise(0);
  CAF_CHECK(!heard(0, paxos_verb::accept));
  promise(2);
  accept(0);
  CAF_CHECK(outcomes.empty());
  accept(2);
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].code == errc::none);
}

CAF_TEST(a vote is on disk before it is said) {
  connect(0);
  shard.saves_rows = false;
  paxos_message in{paxos_verb::prepare, second, ballot_of(0, 3), {}, {}};
  give(0, in);
  CAF_CHECK(!heard(0, paxos_verb::promised));
  shard.saves_rows = true;
  give(0, in);
  CAF_CHECK(heard(0, paxos_verb::promised).has_value());
  CAF_CHECK_EQUAL(shard.rows.count(epoch_store::vote_name), 1u);
}

CAF_TEST(a vote survives a restart) {
  connect(0);
  auto value = core::encode(after(add("photos")));
  give(0, {paxos_verb::accept, second, ballot_of(0, 3), {}, value});
  CAF_CHECK(heard(0, paxos_verb::accepted).has_value());
  restart();
  connect(0);
  connect(2);
  give(2, {paxos_verb::prepare, second, ballot_of(2, 2), {}, {}});
  auto no = heard(2, paxos_verb::refused);
  CAF_REQUIRE(no.has_value());
  CAF_CHECK_EQUAL(no->other.round, 3u);
  give(2, {paxos_verb::prepare, second, ballot_of(2, 4), {}, {}});
  auto yes = heard(2, paxos_verb::promised);
  CAF_REQUIRE(yes.has_value());
  CAF_CHECK(yes->value == value);
}

CAF_TEST(two lives of the actor share no ballot) {
  connect(0);
  propose(add("photos"));
  auto before = heard(0, paxos_verb::prepare);
  restart();
  // Not even when its own vote is lost with the frames.
  shard.rows.clear();
  restart(3);
  connect(0);
  propose(add("photos"));
  auto again = heard(0, paxos_verb::prepare);
  CAF_REQUIRE(before.has_value() && again.has_value());
  CAF_CHECK(before->number != again->number);
}

CAF_TEST(votes are only given on sound epochs and to who owns the ballot) {
  connect(0);
  give(0, {paxos_verb::prepare, second, ballot_of(2, 3), {}, {}});
  give(0, {paxos_verb::accept, second, ballot_of(0, 4), {}, "no epoch"});
  auto skipping = after(after(add("photos")), add("films"));
  give(
    0,
    {paxos_verb::accept, second, ballot_of(0, 4), {}, core::encode(skipping)});
  auto foreign = after(add("photos"));
  foreign.cluster = "other";
  give(
    0,
    {paxos_verb::accept, second, ballot_of(0, 4), {}, core::encode(foreign)});
  CAF_CHECK_EQUAL(shard.saves, 0);
  CAF_CHECK(!heard(0, paxos_verb::accepted));
  tell(aut, gossip_frame{0, frame_kind::paxos, "\xff\xff"});
  tell(aut, gossip_frame{0, frame_kind::epoch_word, "\xff\xff"});
  tell(aut, gossip_frame{40, frame_kind::epoch_word, {}});
  give(0, {paxos_verb::accept,
           second,
           ballot_of(0, 4),
           {},
           core::encode(after(add("photos")))});
  CAF_CHECK(heard(0, paxos_verb::accepted).has_value());
}

CAF_TEST(a proposer whose change lost makes it on top of the other) {
  connect(0);
  connect(2);
  propose(add("photos"));
  auto other = after(add("films"));
  give(0, word_of(other));
  CAF_CHECK(outcomes.empty());
  auto decided = on_disk();
  CAF_REQUIRE(decided.has_value());
  CAF_CHECK(decided->find_keyspace("films") != nullptr);
  promise(0);
  auto in = heard(0, paxos_verb::accept);
  CAF_REQUIRE(in.has_value());
  CAF_CHECK(in->instance == (core::epoch_id{1, 3}));
  accept(0);
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].id == (core::epoch_id{1, 3}));
  CAF_CHECK(on_disk()->find_keyspace("photos") != nullptr);
  CAF_CHECK(on_disk()->find_keyspace("films") != nullptr);
}

CAF_TEST(a proposer whose change was made by another is told so) {
  connect(0);
  propose(add("photos"));
  give(0, word_of(after(add("photos"))));
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].code == errc::none);
  propose(add("films"));
  give(0, word_of(after(*on_disk(), add("films", 2))));
  CAF_REQUIRE_EQUAL(outcomes.size(), 2u);
  CAF_CHECK(outcomes[1].code == errc::change_refused);
}

CAF_TEST(after skipped epochs a change that was sent may have been made) {
  connect(0);
  propose(add("photos"));
  promise(0);
  auto later = after(after(add("photos")), add("films"));
  give(0, word_of(later));
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK(outcomes[0].code == errc::timed_out);
}

CAF_TEST(what may have been chosen comes before ones own change) {
  connect(0);
  connect(2);
  propose(add("photos"));
  auto in = heard(0, paxos_verb::prepare);
  CAF_REQUIRE(in.has_value());
  auto other = core::encode(after(add("films")));
  give(0, {paxos_verb::promised, second, in->number, {1, {0, 1}, 5}, other});
  auto out = heard(0, paxos_verb::accept);
  CAF_REQUIRE(out.has_value());
  CAF_CHECK(out->value == other);
}

CAF_TEST(a round that nobody finishes is completed) {
  connect(0);
  connect(2);
  auto value = core::encode(after(add("photos")));
  give(0, {paxos_verb::accept, second, ballot_of(0, 1), {}, value});
  live_ms(7000);
  promise(2);
  auto out = heard(2, paxos_verb::accept);
  CAF_REQUIRE(out.has_value());
  CAF_CHECK(out->value == value);
  accept(2);
  CAF_REQUIRE(on_disk().has_value());
  CAF_CHECK(on_disk()->id == second);
}

CAF_TEST(a round that nobody finishes is completed after a restart as well) {
  connect(0);
  auto value = core::encode(after(add("photos")));
  give(0, {paxos_verb::accept, second, ballot_of(0, 1), {}, value});
  restart();
  connect(0);
  connect(2);
  live_ms(7000);
  promise(2);
  auto out = heard(2, paxos_verb::accept);
  CAF_REQUIRE(out.has_value());
  CAF_CHECK(out->value == value);
}

CAF_TEST(who is behind is sent the epoch and who is ahead is asked) {
  connect(0);
  CAF_CHECK(word(0)->id == first->id);
  auto next = after(add("photos"));
  // Without its bytes: asked for them with a word of one's own.
  n1.frames.clear();
  give(0, epoch_word{next.id, {}});
  CAF_CHECK(word(0)->id == first->id);
  CAF_CHECK(word(0)->epoch.empty());
  give(0, word_of(next));
  CAF_CHECK(on_disk()->id == second);
  give(0, epoch_word{first->id, {}});
  CAF_CHECK(word(0)->epoch == core::encode(next));
  // A proposer that is behind, too.
  n1.frames.clear();
  give(0, {paxos_verb::prepare, second, ballot_of(0, 3), {}, {}});
  CAF_CHECK(!heard(0, paxos_verb::promised));
  CAF_CHECK(word(0)->epoch == core::encode_delta(*first, next));
  // Equals say nothing.
  n1.frames.clear();
  give(0, epoch_word{next.id, {}});
  CAF_CHECK(n1.frames.empty());
}

CAF_TEST(an epoch that shifts indexes is refused) {
  connect(0);
  auto next = after(add("photos"));
  std::swap(next.members[0], next.members[2]);
  give(0, word_of(next));
  CAF_CHECK(!on_disk());
}

CAF_TEST(a decided epoch survives a restart and is given to who asks) {
  connect(0);
  give(0, word_of(after(add("photos"))));
  restart();
  std::vector<epoch_ptr> given;
  auto sink = keep(sys.spawn([&given]() -> epoch_sink_actor::behavior_type {
    return {[&given](epoch_atom, const epoch_ptr& x) {
      given.push_back(x);
    }};
  }));
  tell(aut, caf::subscribe_atom::value, sink);
  CAF_REQUIRE_EQUAL(given.size(), 1u);
  CAF_CHECK(given[0]->id == second);
  connect(0);
  give(0, word_of(after(*given[0], add("films"))));
  CAF_REQUIRE_EQUAL(given.size(), 2u);
  CAF_CHECK(given[1]->find_keyspace("films") != nullptr);
}

CAF_TEST(an epoch is not gone by before it is on disk) {
  connect(0);
  shard.saves_rows = false;
  n1.frames.clear();
  give(0, word_of(after(add("photos"))));
  CAF_CHECK_EQUAL(node->worker.counters.epoch_number.load(), 1u);
  shard.saves_rows = true;
  live_ms(1500);
  CAF_CHECK_EQUAL(node->worker.counters.epoch_number.load(), 2u);
  CAF_CHECK(on_disk().has_value());
}

CAF_TEST(damaged rows cost the vote) {
  connect(0);
  for (auto row : {epoch_store::epoch_name, epoch_store::vote_name}) {
    shard.rows = {{row, "damaged"}};
    restart();
    connect(0);
    give(0, {paxos_verb::prepare, second, ballot_of(0, 3), {}, {}});
    CAF_CHECK(n1.frames.empty());
    propose(add("photos"));
    CAF_CHECK(outcomes.back().code == errc::unavailable);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace epoch_keeper_test
