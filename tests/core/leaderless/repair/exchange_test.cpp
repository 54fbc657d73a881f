// Two replicas compared and repaired, against a model of both.

#define CAF_SUITE core.exchange

#include "covey/tests/core/leaderless/repair/exchange_fixture.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <set>

namespace exchange_test {

using namespace covey::core;
using covey::test::model_replica;
using covey::test::random_cases;
using fixture = covey::test::exchange_fixture;
using kind = question_kind;

CAF_TEST_FIXTURE_SCOPE(exchange_tests, fixture)

CAF_TEST(equal replicas are asked for one sum a range and nothing else) {
  auto slots = slots_with_tags(200);
  for (auto slot : slots)
    for (size_t n = 0; n < 5; ++n)
      both_put(key(slot, n));
  begin(slots);
  finish();
  CAF_CHECK_EQUAL(asked[kind::sums], 2);
  CAF_CHECK_EQUAL(asked.size(), 1u);
  CAF_CHECK_EQUAL(equal.size(), slots.size());
  CAF_CHECK_EQUAL(aut->progress().compared, slots.size());
  CAF_CHECK_EQUAL(aut->progress().left, 0u);
  CAF_CHECK(repairs.empty());
}

CAF_TEST(of twelve keys in four leaves exactly the leaf that differs is read) {
  auto slots = slots_with_tags(1);
  // Three keys a leaf, in the first four leaves' worth of names.
  std::map<uint64_t, size_t> filled;
  for (size_t n = 0; own.rows.size() < 12; ++n) {
    auto k = key(slots[0], n);
    if (filled[model_replica::hash_of(k) >> 62] == 3)
      continue;
    ++filled[model_replica::hash_of(k) >> 62];
    both_put(k);
  }
  CAF_CHECK_EQUAL(own.depth_of(slots[0]), 2);
  peer.put(own.rows.begin()->first, fresh(2));
  begin(slots);
  finish();
  // The keys, then the versions, of each side.
  CAF_CHECK_EQUAL(leaves_asked, 4u);
  CAF_CHECK_EQUAL(repairs[side::own], 1);
  CAF_CHECK_EQUAL(repairs[side::peer], 0);
  CAF_CHECK(own.rows == peer.rows);
}

CAF_TEST(the stale side gets the record and both do if they are concurrent) {
  auto slots = slots_with_tags(4);
  for (auto slot : slots)
    both_put(key(slot, 0));
  own.put(key(slots[0], 0), fresh(1));
  peer.put(key(slots[1], 0), fresh(2));
  own.put(key(slots[2], 0), fresh(1));
  peer.put(key(slots[2], 0), fresh(2));
  peer.put(key(slots[3], 1), fresh(2));
  begin(slots);
  finish();
  CAF_CHECK_EQUAL(repairs[side::peer], 2);
  CAF_CHECK_EQUAL(repairs[side::own], 3);
  CAF_CHECK(own.rows == peer.rows);
  CAF_CHECK_EQUAL(equal.size(), 4u);
  CAF_CHECK_EQUAL(aut->progress().stale_keys, 4u);
}

CAF_TEST(a full peer does not keep this side from receiving all of a slot) {
  auto slots = slots_with_tags(1);
  own.put(key(slots[0], 0), fresh(1));
  peer.put(key(slots[0], 1), fresh(2));
  full = side::peer;
  begin(slots);
  finish();
  CAF_CHECK_EQUAL(own.rows.size(), 2u);
  CAF_CHECK_EQUAL(repairs[side::peer], 1);
  CAF_CHECK(equal.empty() && checked.empty() && received.size() == 1);
  CAF_CHECK_EQUAL(aut->progress().left, 1u);
}

CAF_TEST(a slot of which this side refuses a record is not received) {
  auto slots = slots_with_tags(1);
  peer.put(key(slots[0], 1), fresh(2));
  full = side::own;
  begin(slots);
  finish();
  CAF_CHECK(equal.empty() && received.empty() && checked.size() == 1);
}

CAF_TEST(a write that arrives within the pause is no difference) {
  auto slots = slots_with_tags(1);
  auto k = key(slots[0], 0);
  both_put(k);
  own.put(k, fresh(1));
  begin(slots);
  later(100, [&] {
    peer.merge(k, own.at(k));
  });
  finish();
  CAF_CHECK(repairs.empty());
  CAF_CHECK_EQUAL(equal.size(), 1u);
}

CAF_TEST(a key that changes between the two looks is left for the next round) {
  auto slots = slots_with_tags(1);
  auto k = key(slots[0], 0);
  begin(slots);
  own.put(k, fresh(1));
  later(100, [&] {
    own.put(k, fresh(1));
  });
  later(220, [&] {
    peer.merge(k, own.at(k));
  });
  finish();
  CAF_CHECK(repairs.empty());
  CAF_CHECK_EQUAL(equal.size(), 1u);
}

CAF_TEST(a key that always changes does not keep its slot unequal for ever) {
  auto slots = slots_with_tags(1);
  auto k = key(slots[0], 0);
  begin(slots);
  for (uint64_t ms = 1; ms < 20'000; ms += 20)
    later(ms, [&, ms] {
      auto& side = ms % 3 == 0 ? own : peer;
      side.put(k, fresh(1 + ms % 3));
    });
  finish();
  CAF_CHECK(now_ms < 3'000);
  CAF_CHECK_EQUAL(equal.size(), 1u);
  CAF_CHECK_EQUAL(aut->progress().left, 0u);
  CAF_CHECK(repairs[side::own] <= 1);
  CAF_CHECK(repairs[side::peer] <= 1);
}

CAF_TEST(all leaves that differ are looked at in one round) {
  auto slots = slots_with_tags(1);
  own = peer = model_replica{1};
  own.page_keys = peer.page_keys = 5'000;
  config.rounds = 1;
  for (size_t n = 0; n < 1'900; ++n)
    both_put(key(slots[0], n));
  for (size_t n = 0; n < 1'900; ++n)
    (n % 2 == 0 ? own : peer).put(key(slots[0], n), fresh(1 + n % 2));
  begin(slots);
  finish();
  CAF_CHECK_EQUAL(repairs[side::own], 950);
  CAF_CHECK_EQUAL(repairs[side::peer], 950);
  CAF_CHECK_EQUAL(equal.size(), 1u);
  CAF_CHECK(own.rows == peer.rows);
}

CAF_TEST(slots that are shared and not wanted are not in any sum) {
  auto slots = slots_with_tags(60);
  shared = slots;
  for (auto slot : slots)
    own.put(key(slot, 0), fresh(1));
  std::vector<uint16_t> some;
  for (size_t i = 0; i < slots.size(); i += 3)
    some.push_back(slots[i]);
  begin(some);
  finish();
  CAF_CHECK_EQUAL(peer.rows.size(), some.size());
  CAF_CHECK(std::equal(some.begin(), some.end(), equal.begin(), equal.end()));
}

CAF_TEST(trees that are not ready at either side wait for a later exchange) {
  auto slots = slots_with_tags(3);
  for (auto slot : slots)
    own.put(key(slot, 0), fresh(1));
  own.unready[slots[0]] = true;
  peer.unready[slots[1]] = true;
  begin(slots);
  finish();
  CAF_CHECK_EQUAL(peer.rows.size(), 1u);
  CAF_CHECK(equal == std::set<uint16_t>{slots[2]});
  CAF_CHECK_EQUAL(aut->progress().left, 2u);
}

CAF_TEST(answers that are none to the question leave their slots unequal) {
  auto slots = slots_with_tags(2);
  begin(slots);
  auto first = aut->next_ask(now_ms);
  auto second = aut->next_ask(now_ms);
  CAF_REQUIRE(first && second);
  exchange_answer short_one;
  short_one.id = first->question.id;
  aut->answered(first->whom, short_one, now_ms);
  CAF_CHECK(aut->done());
  CAF_CHECK(aut->take_equal().empty());
  CAF_CHECK_EQUAL(aut->progress().left, 2u);
  // The other side's answer comes when nobody waits for it any more.
  auto late = own.answer(second->question, shared);
  aut->answered(second->whom, late, now_ms);
  CAF_CHECK(aut->take_equal().empty());
}

CAF_TEST(an answer counts for the side that was asked only) {
  begin(slots_with_tags(2));
  auto first = aut->next_ask(now_ms);
  auto second = aut->next_ask(now_ms);
  CAF_REQUIRE(first && second && first->whom != second->whom);
  aut->answered(second->whom, own.answer(first->question, shared), now_ms);
  aut->answered(first->whom, own.answer(second->question, shared), now_ms);
  CAF_CHECK(!aut->done());
  CAF_CHECK(aut->take_equal().empty());
}

CAF_TEST(random differences are repaired whatever the trees look like) {
  for (uint64_t seed = 1; seed <= random_cases(40); ++seed) {
    CAF_MESSAGE("seed " << seed);
    fixture f;
    f.random.seed(seed);
    auto slots = f.slots_with_tags(1 + seed % 30);
    f.own.page_keys = 1 + seed % 7;
    f.config.cohort_slots = 1 + static_cast<uint32_t>(seed % 5);
    auto shape = seed % 3;
    for (auto slot : slots)
      for (size_t n = 0; n < f.random() % 40; ++n) {
        auto k = f.key(slot, n);
        auto luck = f.random() % 10;
        if (luck < 4 || shape == 0)
          f.both_put(k);
        if (luck == 4 || shape == 1)
          f.own.put(k, f.fresh(1));
        if (luck == 5 || shape == 2)
          f.peer.put(k, f.fresh(2));
        if (luck == 6)
          f.own.put(k, f.fresh(3), false);
      }
    f.begin(slots);
    f.finish();
    CAF_REQUIRE(f.own.rows.size() == f.peer.rows.size());
    for (const auto& row : f.own.rows)
      CAF_REQUIRE_EQUAL(f.own.version_of(row.first),
                        f.peer.version_of(row.first));
    CAF_REQUIRE_EQUAL(f.equal.size(), slots.size());
    CAF_REQUIRE_EQUAL(f.aut->progress().left, 0u);
  }
}

CAF_TEST(who only gives fetches nothing and the peer gets all it lacks) {
  config.gives = true;
  auto slots = slots_with_tags(20);
  for (auto slot : slots)
    for (size_t n = 0; n < 30; ++n) {
      auto k = key(slot, n);
      if (n % 3 == 0)
        own.put(k, fresh(1));
      if (n % 3 != 0 || n % 2 == 0)
        peer.put(k, fresh(2));
      if (n % 5 == 0)
        own.merge(k, peer.at(k));
    }
  auto mine = own.rows;
  begin(slots);
  for (uint64_t ms = 1; ms < 5'000; ms += 7)
    later(ms, [this, ms, slots] {
      peer.put(key(slots[ms % slots.size()], ms % 30), fresh(2));
    });
  finish();
  CAF_CHECK(own.rows == mine);
  CAF_CHECK_EQUAL(repairs[side::own], 0);
  CAF_CHECK(repairs[side::peer] > 0);
  CAF_CHECK_EQUAL(equal.size(), slots.size());
}

CAF_TEST(under loss and writes an exchange ends and claims nothing untrue) {
  size_t claimed = 0;
  for (uint64_t seed = 1; seed <= random_cases(40); ++seed) {
    CAF_MESSAGE("seed " << seed);
    fixture f;
    f.random.seed(seed);
    f.loss_percent = seed % 4;
    f.config.pause_ms = 40;
    auto slots = f.slots_with_tags(20);
    for (auto slot : slots)
      for (size_t n = 0; n < 4; ++n)
        f.both_put(f.key(slot, n));
    f.begin(slots);
    // Writes at either side, most of which reach the other a little later.
    for (uint64_t ms = 1; ms < 400; ms += 1 + f.random() % 10)
      f.later(ms, [&f, slots] {
        auto k = f.key(slots[f.random() % slots.size()], f.random() % 6);
        auto here = f.random() % 2 == 0 ? side::own : side::peer;
        f.at(here).put(k, f.fresh(1 + static_cast<uint64_t>(here)));
        auto version = f.at(here).rows[k];
        if (f.random() % 4 != 0)
          f.later(f.random() % 30, [&f, k, here, version] {
            f.at(fixture::other(here)).merge(k, *decode_record(version));
          });
      });
    f.finish();
    claimed += f.equal.size();
    // A quiet exchange later repairs the rest.
    while (!f.events.empty())
      f.step();
    f.loss_percent = 0;
    f.equal.clear();
    f.begin(slots);
    f.finish();
    CAF_REQUIRE_EQUAL(f.equal.size(), slots.size());
    for (const auto& row : f.own.rows)
      CAF_REQUIRE_EQUAL(f.own.version_of(row.first),
                        f.peer.version_of(row.first));
  }
  CAF_CHECK(claimed > 100);
}

CAF_TEST(what one side has purged is not given back
         and the other may purge it) {
  auto slots = slots_with_tags(3);
  for (auto slot : slots)
    for (size_t n = 0; n < 5; ++n)
      both_put(key(slot, n));
  auto gone = key(slots[0], 0);
  peer.remove(gone, fresh(2));
  own.rows.erase(gone);
  // Newer than the watermark: what lacks it never had it.
  auto recent = key(slots[1], 0);
  own.remove(recent, {1, 50});
  peer.rows.erase(recent);
  // One that lives is missing, too.
  peer.rows.erase(key(slots[2], 0));
  own.watermarks[slots[0]] = peer.watermarks[slots[1]] = watermark_ms = 40;
  own.watermarks[slots[2]] = 30;
  begin(slots);
  finish();
  CAF_CHECK_EQUAL(own.rows.count(gone), 0u);
  CAF_CHECK_EQUAL(peer.rows.count(recent), 1u);
  CAF_CHECK_EQUAL(repairs[side::peer], 2);
  CAF_CHECK_EQUAL(repairs[side::own], 0);
  CAF_CHECK_EQUAL(equal.size(), 3u);
  CAF_CHECK((agreed == std::map<uint16_t, uint64_t>{{slots[0], 40}}));
  CAF_CHECK_EQUAL(sources, (std::set<uint64_t>{0, 30}));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace exchange_test
