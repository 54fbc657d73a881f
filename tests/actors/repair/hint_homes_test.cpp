// Hints whose target is no home of their slot any more, or does not come back.

#define CAF_SUITE actors.hint_homes

#include "covey/actors/repair/hint_store.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/tests/actors/storage/shard_fixture.hpp"

#include <set>

namespace hint_homes_test {

using namespace covey;

namespace {

/// A hint store over a real shard; the test plays the links to the others.
struct fixture : test::shard_fixture {
  fixture() {
    // One hint a page.
    store_config.page_bytes = store_config.busy_page_bytes = 1;
    aut = keep(sys.spawn(hint_store, store_config, node_context_ptr{node},
                         std::vector<storage_shard_actor>{shard}));
    for (int i = 0; i < 4; ++i)
      links.push_back(&play_replica());
    sched.run();
  }

  void keep_hint(core::member_index target, const std::string& ks,
                 const std::string& key, const std::string& record) {
    auto op = operation(replica_verb::hint, key, record, ks);
    op.as<missed_write>().hint_for = view->at(target).id;
    ask({op});
    flush_all();
    CAF_REQUIRE_EQUAL(asker.answers.size(), 1u);
    CAF_REQUIRE(asker.answers[0].kind == answer_kind::durable);
  }
  void change(const core::epoch_change& what) {
    auto made = core::make_next(view->epoch(), what);
    CAF_MESSAGE(made.error);
    CAF_REQUIRE(made.next);
    next_view([&](core::epoch& x) {
      x = *made.next;
    });
    node->replace_view(view);
    tell(shard, view_atom::value, view);
    tell(aut, view_atom::value, view);
  }
  void finish_change() {
    const auto& x = view->epoch().changes.front();
    change(core::finish_change{x.member, x.since});
  }
  void up(core::member_index m) {
    tell(aut, peer_up_atom::value, uint16_t{m}, links[m]->handle);
  }
  /// Every member that is asked takes it; given[m] are the keys that m has.
  void run_ms(uint64_t ms) {
    for (uint64_t passed = 0; passed < ms; passed += 50) {
      pass_ms(50);
      tell(aut, tick_atom::value);
      flush_all();
      for (core::member_index m = 0; m < links.size(); ++m)
        answer(m);
    }
  }
  void answer(core::member_index m) {
    replica_answers batch{m, {}};
    for (auto& op : std::exchange(links[m]->ops, {})) {
      CAF_CHECK(op.verb() == replica_verb::write);
      CAF_CHECK(op.epoch == view->id());
      auto refuses = refusing.count(m) > 0;
      if (!refuses)
        given[m].insert(op.key.str());
      replica_answer a;
      a.id = op.id;
      a.kind = refuses ? answer_kind::failed : answer_kind::durable;
      batch.answers.push_back(std::move(a));
    }
    if (!batch.answers.empty())
      tell(aut, std::move(batch));
  }
  uint64_t rows(core::member_index m) const {
    return node->disk.hints[m].rows;
  }
  /// Members n1 and n3 are its homes, and n2 is none.
  std::string moved_key(size_t n = 0) const {
    return key_where(
      "pair",
      [](const auto& list) {
        return !list.is_home(1);
      },
      n);
  }

  hint_store_config store_config;
  hint_store_actor aut;
  std::vector<test::played_replica*> links;
  std::map<core::member_index, std::set<std::string>> given;
  std::set<core::member_index> refusing;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(hint_homes_tests, fixture)

CAF_TEST(a hint for a home of before goes to the homes of now) {
  auto k = moved_key();
  keep_hint(1, "pair", k, foreign({7, 1}));
  run_ms(1'000);
  // This node alone is no majority of two.
  CAF_CHECK_EQUAL(rows(1), 1u);
  up(2);
  run_ms(10'000);
  CAF_CHECK_EQUAL(rows(1), 0u);
  CAF_CHECK(given[2] == std::set<std::string>{k});
  CAF_CHECK(given[1].empty());
  ask({operation(replica_verb::read, k, {}, "pair")});
  CAF_REQUIRE_EQUAL(asker.answers.size(), 1u);
  CAF_CHECK(!asker.answers[0].bytes.empty());
}

CAF_TEST(a hint that stands for the record of this home likewise) {
  auto k = moved_key();
  ask({operation(replica_verb::write, k, foreign({7, 1}), "pair")});
  flush_all();
  keep_hint(1, "pair", k, {});
  up(2);
  run_ms(1'000);
  CAF_CHECK_EQUAL(rows(1), 0u);
  CAF_CHECK(given[2] == std::set<std::string>{k});
}

CAF_TEST(hints for others than their target all go while another replay runs) {
  std::set<std::string> moved;
  for (size_t i = 0; i < 20; ++i) {
    moved.insert(moved_key(i));
    keep_hint(1, "pair", moved_key(i), foreign({7, i + 1}));
    keep_hint(1, "default", "stays" + std::to_string(i), foreign({7, i + 1}));
    keep_hint(2, "default", "other" + std::to_string(i), foreign({7, i + 1}));
  }
  up(2);
  run_ms(10'000);
  // Its own wait for their target.
  CAF_CHECK_EQUAL(rows(1), 20u);
  CAF_CHECK_EQUAL(rows(2), 0u);
  CAF_CHECK_EQUAL(given[2].size(), 40u);
  CAF_CHECK(std::includes(given[2].begin(), given[2].end(), moved.begin(),
                          moved.end()));
  up(1);
  run_ms(10'000);
  CAF_CHECK_EQUAL(rows(1), 0u);
  CAF_CHECK_EQUAL(given[1].size(), 20u);
}

CAF_TEST(hints of a removed member go to the homes that come after it) {
  change(core::add_member{make_member("n4")});
  finish_change();
  auto k = key_at_home("default");
  for (size_t i = 0; !homes_of("default", k).is_home(1); ++i)
    k = key_at_home("default", i);
  keep_hint(1, "default", k, foreign({7, 1}));
  up(2);
  up(3);
  change(core::remove_member{view->at(1).id});
  run_ms(5'000);
  CAF_CHECK_EQUAL(rows(1), 1u);
  finish_change();
  run_ms(5'000);
  CAF_CHECK_EQUAL(rows(1), 0u);
  CAF_CHECK_EQUAL(given[2].count(k), 1u);
  CAF_CHECK_EQUAL(given[3].count(k), 1u);
}

CAF_TEST(a node that leaves keeps no hints whatever becomes of their targets) {
  change(core::add_member{make_member("n4")});
  finish_change();
  for (size_t i = 0; i < 10; ++i)
    for (core::member_index m : {1, 3})
      keep_hint(m, "default",
                key_where(
                  "default",
                  [m](const auto& list) {
                    return list.is_home(m);
                  },
                  i),
                foreign({7, i + 1}));
  up(2);
  up(3);
  refusing.insert(3);
  run_ms(5'000);
  CAF_CHECK_EQUAL(rows(1), 10u);
  CAF_CHECK_EQUAL(rows(3), 10u);
  change(core::leave_member{view->at(0).id});
  run_ms(60'000);
  CAF_CHECK_EQUAL(rows(1), 0u);
  CAF_CHECK_EQUAL(rows(3), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace hint_homes_test
