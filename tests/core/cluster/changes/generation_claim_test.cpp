// How survivors begin a generation.

#define CAF_SUITE core.generation_claim

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/generation_claim.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>

namespace generation_claim_test {

using namespace covey::core;

namespace {

epoch make_epoch() {
  auto result = test::make_epoch();
  result.keyspaces.pop_back();
  return result;
}

epoch survived_by(const epoch& x, const std::vector<member_index>& who) {
  force_generation change;
  for (auto m : who)
    change.survivors.push_back(x.members[m].id);
  auto made = make_next(x, change);
  CAF_REQUIRE_EQUAL(made.error, "");
  return *made.next;
}

ballot number_of(const epoch& x, member_index m, uint64_t round) {
  return {round, x.members[m].id, 1};
}

const auto nobody = [](member_index) {
  return false;
};

generation_claim::answer ask(generation_claim& who, const claimant& from,
                             const epoch& newest) {
  return who.receive(from.claim(), from.made(), newest, nobody);
}

bool contains(const std::string& text, const char* part) {
  return text.find(part) != std::string::npos;
}

} // namespace

CAF_TEST(a generation is granted once all survivors have promised) {
  auto x = make_epoch();
  claimant n1{survived_by(x, {0, 1}), number_of(x, 0, 1)};
  CAF_CHECK_EQUAL(n1.open().size(), 2u);
  for (member_index m : {0, 1}) {
    CAF_CHECK(!n1.granted());
    generation_claim survivor;
    auto answer = ask(survivor, n1, x);
    CAF_CHECK(answer.save);
    CAF_CHECK(survivor.bars({1, 9}));
    CAF_CHECK(!survivor.bars(n1.made().id));
    // It is remembered.
    generation_claim again{*decode_acceptor_state(encode(survivor.state()))};
    CAF_CHECK(again.bars({1, 9}));
    n1.receive(x.members[m].id, answer.message);
  }
  CAF_CHECK(n1.granted());
}

CAF_TEST(who reaches somebody that is given up refuses) {
  auto x = make_epoch();
  claimant n1{survived_by(x, {0, 1}), number_of(x, 0, 1)};
  generation_claim n2;
  auto answer = n2.receive(n1.claim(), n1.made(), x, [](member_index m) {
    return m == 3;
  });
  CAF_CHECK(!answer.save);
  CAF_CHECK(!n2.bars({1, 9}));
  n1.receive(x.members[1].id, answer.message);
  CAF_CHECK(contains(n1.refusal(),
                     "n2 rejected the request: it can still reach member n4"));
  CAF_CHECK(!n1.granted());
}

CAF_TEST(who knows a later epoch refuses) {
  auto x = make_epoch();
  claimant n1{survived_by(x, {0, 1}), number_of(x, 0, 1)};
  keyspace k;
  k.name = "more";
  k.replication.total = 1;
  generation_claim n2;
  auto answer = ask(n2, n1, *make_next(x, add_keyspace{k}).next);
  CAF_CHECK(!answer.save);
  CAF_CHECK(contains(answer.message.value, "epoch is 1.2"));
}

CAF_TEST(a claim that is over binds nobody) {
  auto x = make_epoch();
  claimant n1{survived_by(x, {0, 1}), number_of(x, 0, 1)};
  generation_claim n2;
  ask(n2, n1, x);
  CAF_CHECK(!n2.withdraw(number_of(x, 0, 2)));
  CAF_CHECK(n2.bars({1, 9}));
  CAF_CHECK(n2.withdraw(n1.claim().number));
  CAF_CHECK(!n2.bars({1, 9}));
}

CAF_TEST(one that is promised waits for a claimant that survives) {
  auto x = make_epoch();
  claimant n1{survived_by(x, {0, 1}), number_of(x, 0, 1)};
  claimant n3{survived_by(x, {0, 1, 2}), number_of(x, 2, 1)};
  generation_claim n2;
  ask(n2, n1, x);
  auto answer = ask(n2, n3, x);
  CAF_CHECK(!answer.save);
  CAF_CHECK(contains(answer.message.value, "n1 is already starting"));
  n3.receive(x.members[1].id, answer.message);
  CAF_CHECK_EQUAL(n3.outbid(), 0u);
  CAF_CHECK_EQUAL(n3.refusal(), "");
  CAF_CHECK_EQUAL(n3.open().count(x.members[1].id), 1u);
  // The same again, after it was started anew, or with other survivors.
  claimant later{survived_by(x, {0, 1, 2}), number_of(x, 0, 2)};
  CAF_CHECK(ask(n2, later, x).save);
}

CAF_TEST(a claimant that is gone is outbid) {
  auto x = make_epoch();
  claimant n1{survived_by(x, {0, 1}), number_of(x, 0, 1)};
  claimant n3{survived_by(x, {1, 2}), number_of(x, 2, 1)};
  generation_claim n2;
  ask(n2, n1, x);
  auto answer = ask(n2, n3, x);
  CAF_CHECK(!answer.save);
  n3.receive(x.members[1].id, answer.message);
  CAF_CHECK_EQUAL(n3.outbid(), 2u);
  auto made = survived_by(x, {1, 2});
  made.id.generation = 3;
  made.changes[0].since = made.id;
  CAF_CHECK(ask(n2, claimant{made, number_of(x, 2, 2)}, x).save);
  CAF_CHECK(n2.bars({2, 9}));
}

/// Claims of different survivors, that all share n2, with messages lost and
/// processes killed at any time.
CAF_TEST(one epoch has one meaning whatever happens) {
  auto first = make_epoch();
  const std::vector<std::vector<member_index>> sets{
    {0, 1, 2}, {0, 1}, {1, 2}, {1, 2, 3}, {1}};
  auto decisions = 0;
  for (uint32_t seed = 0; seed < 300; ++seed) {
    std::mt19937_64 random{seed};
    struct node {
      epoch newest;
      generation_claim claim;
      std::optional<claimant> attempt;
      uint64_t rounds = 0;
    };
    std::vector<node> nodes(4);
    for (auto& x : nodes)
      x.newest = first;
    std::map<epoch_id, std::string> decided;
    for (int step = 0; step < 60; ++step) {
      auto m = static_cast<member_index>(random() % 4);
      auto& x = nodes[m];
      const auto& who = sets[random() % sets.size()];
      auto among = std::find(who.begin(), who.end(), m) != who.end();
      switch (random() % 5) {
        case 0: {
          // What is promised is on disk, attempts are not.
          x.attempt.reset();
          break;
        }
        case 1: {
          force_generation change;
          for (auto s : who)
            change.survivors.push_back(first.members[s].id);
          auto made = make_next(x.newest, change);
          if (among && made.next && !x.attempt) {
            made.next->id.generation += random() % 2;
            made.next->changes[0].since = made.next->id;
            x.attempt.emplace(*made.next, number_of(first, m, ++x.rounds));
          }
          break;
        }
        case 2:
        case 3: {
          if (!x.attempt)
            break;
          auto open = x.attempt->open();
          for (const auto& id : open) {
            auto& to = nodes[*first.find_member(id)];
            auto answer = ask(to.claim, *x.attempt, to.newest);
            if (random() % 3 != 0)
              x.attempt->receive(id, answer.message);
          }
          if (x.attempt->granted()) {
            x.newest = x.attempt->made();
            auto bytes = encode(x.newest);
            auto known = decided.emplace(x.newest.id, bytes).first;
            CAF_REQUIRE_EQUAL(known->second, bytes);
            ++decisions;
          }
          if (x.attempt->granted() || !x.attempt->refusal().empty()) {
            for (auto& y : nodes)
              if (!x.attempt->granted() && random() % 2 == 0)
                y.claim.withdraw(x.attempt->claim().number);
            x.attempt.reset();
          }
          break;
        }
        default: {
          // A word about the newest epoch.
          auto& to = nodes[random() % 4];
          if (continues(to.newest, x.newest) && !to.claim.bars(x.newest.id)) {
            to.newest = x.newest;
            to.attempt.reset();
          }
        }
      }
    }
  }
  CAF_CHECK(decisions > 100);
}

} // namespace generation_claim_test
