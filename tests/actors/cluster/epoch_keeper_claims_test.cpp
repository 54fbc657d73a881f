// How the epoch keeper begins a generation among survivors, or lets another one
// begin it.

#define CAF_SUITE actors.epoch_keeper_claims

#include "covey/tests/actors/cluster/keeper_fixture.hpp"

namespace epoch_keeper_claims_test {

using namespace covey;
using core::paxos_message;
using core::paxos_verb;

namespace {

struct fixture : test::keeper_fixture {
  core::epoch_change survive(const std::vector<core::member_index>& who) const {
    core::force_generation result;
    for (auto m : who)
      result.survivors.push_back(first->members[m].id);
    return result;
  }
  /// n1 answers the claim that it was sent.
  void answer(paxos_verb verb, const std::string& text = {}) {
    auto in = heard(0, paxos_verb::claim);
    CAF_REQUIRE(in.has_value());
    give(0, {verb, in->instance, in->number, {}, text});
  }
  /// n1 claims a generation for itself and n2.
  paxos_message claim_of_n1(uint64_t round = 1) {
    auto made = after(survive({0, 1}));
    paxos_message result{
      paxos_verb::claim, made.id, ballot_of(0, round), {}, core::encode(made)};
    give(0, result);
    return result;
  }
  bool takes_part() {
    n1.frames.clear();
    give(0, {paxos_verb::prepare, {1, 2}, ballot_of(0, ++round_), {}, {}});
    return heard(0, paxos_verb::promised).has_value();
  }
  const epoch_outcome& outcome() const {
    CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
    return outcomes[0];
  }

private:
  uint64_t round_ = 5;
};

bool contains(const std::string& text, const char* part) {
  return text.find(part) != std::string::npos;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(epoch_keeper_claims_tests, fixture)

CAF_TEST(a generation begins when all survivors have promised) {
  connect(0);
  propose(survive({0, 1}));
  CAF_CHECK(!on_disk());
  answer(paxos_verb::claimed);
  CAF_CHECK(outcome().code == errc::none);
  CAF_CHECK(outcome().id == (core::epoch_id{2, 2}));
  CAF_CHECK_EQUAL(outcome().plan, "member n3 is removed");
  CAF_REQUIRE(on_disk().has_value());
  CAF_CHECK(on_disk()->id == outcome().id);
  CAF_CHECK(word(0)->epoch == core::encode_delta(*first, *on_disk()));
}

CAF_TEST(one that is left decides alone) {
  propose(survive({1}));
  CAF_CHECK(outcome().code == errc::none);
  CAF_CHECK(on_disk()->id == (core::epoch_id{2, 2}));
  propose(core::set_weight{first->members[1].id, 2});
  CAF_CHECK(outcomes.back().code == errc::none);
}

CAF_TEST(nothing begins while a survivor cannot be reached or says no) {
  propose(survive({0, 1}));
  CAF_CHECK(outcome().code == errc::unavailable);
  CAF_CHECK(contains(outcome().text, "n1"));
  outcomes.clear();
  connect(0);
  propose(survive({0, 1}));
  answer(paxos_verb::declined, "it has its reasons");
  CAF_CHECK(outcome().code == errc::change_refused);
  CAF_CHECK(
    contains(outcome().text, "n1 rejected the request: it has its reasons"));
  CAF_CHECK(heard(0, paxos_verb::withdrawn).has_value());
  CAF_CHECK(takes_part());
  CAF_CHECK(!on_disk());
}

CAF_TEST(a survivor that does not answer is asked again and then given up) {
  connect(0);
  propose(survive({0, 1}));
  n1.frames.clear();
  live_ms(1000);
  CAF_CHECK(heard(0, paxos_verb::claim).has_value());
  CAF_CHECK(outcomes.empty());
  live_ms(2000);
  CAF_CHECK(outcome().code == errc::unavailable);
  answer(paxos_verb::claimed);
  CAF_CHECK(!on_disk());
  CAF_CHECK(takes_part());
}

CAF_TEST(who would go on answering must not be reached) {
  connect(0);
  connect(2);
  propose(survive({0, 1}));
  CAF_CHECK(outcome().code == errc::change_refused);
  CAF_CHECK(contains(outcome().text, "it can still reach member n3"));
  CAF_CHECK(takes_part());
}

CAF_TEST(who has promised a generation takes part in no earlier one) {
  connect(0);
  shard.saves_rows = false;
  claim_of_n1();
  CAF_CHECK(!heard(0, paxos_verb::claimed));
  shard.saves_rows = true;
  auto claim = claim_of_n1();
  CAF_CHECK(heard(0, paxos_verb::claimed).has_value());
  for (auto again : {false, true}) {
    if (again) {
      restart();
      connect(0);
    }
    CAF_CHECK(!takes_part());
    core::add_keyspace more;
    more.what.name = "more";
    more.what.replication.total = 1;
    give(0, word_of(after(more)));
    CAF_CHECK(!on_disk());
  }
  // It asks what became of it.
  live_ms(7000);
  auto question = heard(0, paxos_verb::unsure);
  CAF_REQUIRE(question.has_value());
  CAF_CHECK(question->number == claim.number);
  give(0, {paxos_verb::withdrawn, claim.instance, claim.number, {}, {}});
  CAF_CHECK(takes_part());
  // Or it was decided.
  claim = claim_of_n1(2);
  give(0, word_of(after(survive({0, 1}))));
  CAF_REQUIRE(on_disk().has_value());
  CAF_CHECK(on_disk()->id == claim.instance);
}

CAF_TEST(a claimant that was started anew has claimed nothing) {
  connect(0);
  propose(survive({0, 1}));
  auto claim = heard(0, paxos_verb::claim);
  CAF_REQUIRE(claim.has_value());
  auto ask = [&] {
    give(0, {paxos_verb::unsure, claim->instance, claim->number, {}, {}});
  };
  ask();
  CAF_CHECK(!heard(0, paxos_verb::withdrawn));
  restart();
  connect(0);
  ask();
  CAF_CHECK(heard(0, paxos_verb::withdrawn).has_value());
  // It asks itself as well.
  live_ms(2000);
  CAF_CHECK(takes_part());
  outcomes.clear();
  propose(survive({0, 1}));
  answer(paxos_verb::claimed);
  CAF_CHECK(outcomes.back().code == errc::none);
  n1.frames.clear();
  ask();
  CAF_CHECK(word(0)->id == (core::epoch_id{2, 2}));
}

CAF_TEST(of two that begin a generation at once one gives way) {
  connect(0);
  propose(survive({0, 1}));
  auto lower = first->members[0].id < first->members[1].id;
  claim_of_n1();
  CAF_CHECK_EQUAL(heard(0, paxos_verb::claimed).has_value(), lower);
  CAF_CHECK_EQUAL(outcomes.size(), lower ? 1u : 0u);
  if (!lower)
    answer(paxos_verb::claimed);
  CAF_CHECK(outcome().code == (lower ? errc::change_refused : errc::none));
}

CAF_TEST(a promise to one who is gone is outbid) {
  connect(0);
  claim_of_n1();
  tell(aut, peer_down_atom::value, core::member_index{0});
  propose(survive({1}));
  CAF_CHECK(outcome().code == errc::none);
  CAF_CHECK(outcome().id == (core::epoch_id{3, 2}));
}

CAF_TEST(who is left out of a later generation ends) {
  auto ended = 0;
  node->hooks.on_removed = [&] {
    ++ended;
  };
  connect(0);
  // It went on by itself meanwhile.
  core::add_keyspace more;
  more.what.name = "more";
  more.what.replication.total = 1;
  give(0, word_of(after(more)));
  CAF_REQUIRE(on_disk().has_value());
  auto next = after(survive({0}));
  next.id.number = 9;
  next.changes[0].since = next.id;
  give(0, word_of(next));
  CAF_CHECK_EQUAL(ended, 1);
  CAF_CHECK(on_disk()->id == (core::epoch_id{1, 2}));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace epoch_keeper_claims_test
