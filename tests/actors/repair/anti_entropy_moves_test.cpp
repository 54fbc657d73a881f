// What is compared for slots that move; the test plays who has them moved.

#define CAF_SUITE actors.anti_entropy_moves

#include "covey/actors/node/disk_trust.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/tests/actors/repair/exchange_fixture.hpp"

namespace anti_entropy_moves_test {

using namespace covey;

namespace {

bool moves(const core::preference_list& list) {
  return list.moves();
}

struct fixture : test::exchange_fixture {
  fixture() {
    config.interval_ms = 1'000'000;
    mover = play_mover();
  }
  comparison_asker_actor play_mover() {
    return keep(sys.spawn([this](comparison_asker_actor::pointer)
                            -> comparison_asker_actor::behavior_type {
      return {[this](const slots_compared& x) {
        compared.push_back(x);
      }};
    }));
  }
  /// Both nodes go on with the epoch that has the change.
  void change(const core::epoch_change& what) {
    auto made = core::make_next(view->epoch(), what);
    CAF_REQUIRE(made.next);
    next_view([&](core::epoch& x) {
      x = *made.next;
    });
    for (auto& n : nodes) {
      n.context->replace_view(view);
      tell(n.aut, view_atom::value, view);
    }
  }
  void keep_two_members() {
    auto x = std::make_shared<core::epoch>(view->epoch());
    x->members.resize(2);
    x->keyspaces = {make_keyspace("default", 2)};
    view = std::make_shared<const core::cluster_view>(x);
    for (core::member_index m = 0; m < 2; ++m) {
      auto before = nodes[m].context;
      nodes[m].context = std::make_shared<node_context>(view, m, 1);
      nodes[m].context->wall_us = before->wall_us;
      nodes[m].context->log = before->log;
    }
  }
  void join() {
    change(core::add_member{make_member("n4")});
  }
  repair_request request_for(const std::vector<std::string>& keys) const {
    repair_request wanted;
    wanted.peer = 1;
    wanted.group = group;
    std::set<uint16_t> slots;
    for (const auto& k : keys)
      slots.insert(core::slot_of(k, false));
    wanted.slots.assign(slots.begin(), slots.end());
    return wanted;
  }
  void request_keys(const std::vector<std::string>& keys) {
    tell(nodes[0].aut, mover, request_for(keys));
  }
  std::set<uint16_t> slots_told() const {
    std::set<uint16_t> result;
    for (const auto& x : compared)
      result.insert(x.slots.begin(), x.slots.end());
    return result;
  }
  size_t exchanges() const {
    size_t result = 0;
    for (const auto& f : nodes[0].frames)
      if (f.kind == frame_kind::exchange_ask)
        result += parse_exchange_ask(f.message)->begins ? 1 : 0;
    return result;
  }

  /// Shard 0 of node 0 answers what it was asked directly.
  size_t answer_shard() {
    auto& shard = *nodes[0].shard;
    replica_ops ops{shard.from, std::exchange(shard.ops, {})};
    if (!ops.ops.empty())
      tell(ops.from, do_ops(nodes[0].records, ops, 0));
    return ops.ops.size();
  }
  /// Of the keyspace `pair`: node 1 is a home and node 0 none.
  std::string left_key(size_t n = 0) const {
    return key_where(
      "pair",
      [](const auto& list) {
        return !list.is_home(0) && list.is_home(1);
      },
      n);
  }
  void compare_pair() {
    group = core::group_id(keyspace("pair").replication);
    for (auto& n : nodes)
      n.records.keyspace = core::keyspace_id("pair");
  }

  comparison_asker_actor mover;
  std::vector<slots_compared> compared;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(anti_entropy_moves_tests, fixture)

CAF_TEST(slots that move are compared on request and not before) {
  config.interval_ms = 5'000;
  start();
  join();
  auto moving = key_where("default", moves);
  auto settled = key_where("default", [](const auto& x) {
    return !x.moves();
  });
  nodes[1].records.put(moving, fresh(2));
  nodes[1].records.put(settled, fresh(2));
  run_ms(2 * config.interval_ms);
  CAF_CHECK_EQUAL(nodes[0].records.rows.count(settled), 1u);
  CAF_CHECK_EQUAL(nodes[0].records.rows.count(moving), 0u);
  // They do not make the comparisons of the others look old.
  CAF_CHECK(nodes[0].context->statistics.peers[1].compared_us > 0);
  request_keys({moving});
  run_ms(1'000);
  CAF_CHECK_EQUAL(nodes[0].records.rows.count(moving), 1u);
  CAF_REQUIRE_EQUAL(compared.size(), 1u);
  CAF_CHECK_EQUAL(compared[0].peer, 1);
  CAF_CHECK_EQUAL(compared[0].group, group);
  CAF_CHECK(!compared[0].gives);
  CAF_CHECK(slots_told() == std::set<uint16_t>{core::slot_of(moving, false)});
}

CAF_TEST(many small requests take a few exchanges that follow at once) {
  start();
  join();
  std::set<uint16_t> slots;
  for (size_t i = 0; i < 200; ++i) {
    auto x = request_for({key_where("default", moves, i)});
    slots.insert(x.slots.begin(), x.slots.end());
    caf::anon_send(nodes[0].aut, mover, x);
  }
  // No time passes.
  sched.run();
  CAF_CHECK(slots_told() == slots);
  CAF_CHECK(exchanges() <= 3);
}

CAF_TEST(a slot that is written all the time is equal in the end) {
  start();
  join();
  auto k = key_where("default", moves);
  request_keys({k});
  for (int i = 0; i < 60; ++i) {
    nodes[i % 2].records.put(k, fresh(1 + i % 2));
    run_ms(50);
  }
  CAF_CHECK_EQUAL(slots_told().size(), 1u);
}

CAF_TEST(requests wait for a peer that is away and end with their epoch) {
  start();
  join();
  disconnect();
  request_keys({key_where("default", moves)});
  run_ms(5'000);
  CAF_CHECK(compared.empty());
  connect();
  run_ms(100);
  CAF_CHECK_EQUAL(compared.size(), 1u);
  disconnect();
  request_keys({key_where("default", moves, 1)});
  change(core::add_keyspace{make_keyspace("other", 3)});
  connect();
  run_ms(5'000);
  CAF_CHECK_EQUAL(compared.size(), 1u);
}

CAF_TEST(a peer that is busy or behind is asked again a little later) {
  config.max_sessions = 0;
  start();
  join();
  request_keys({key_where("default", moves)});
  run_ms(100);
  CAF_CHECK_EQUAL(exchanges(), 1u);
  run_ms(config.retry_ms);
  CAF_CHECK_EQUAL(exchanges(), 2u);
}

CAF_TEST(a new asker is not told of what its predecessor requested) {
  start();
  join();
  disconnect();
  request_keys({key_where("default", moves, 0)});
  mover = play_mover();
  auto second = key_where("default", moves, 1);
  request_keys({second});
  connect();
  run_ms(100);
  CAF_CHECK(slots_told() == std::set<uint16_t>{core::slot_of(second, false)});
}

CAF_TEST(a node gives a home what it has of slots it left and fetches nothing) {
  compare_pair();
  std::vector<std::string> keys;
  for (size_t n = 0; n < 300; ++n) {
    keys.push_back(left_key(n));
    // Lacking at the home, older there, concurrent, newer there.
    if (n % 4 > 0)
      nodes[1].records.put(keys[n], fresh(2));
    if (n % 4 > 1)
      nodes[0].records.merge(keys[n], nodes[1].records.at(keys[n]));
    if (n % 4 < 3)
      nodes[0].records.put(keys[n], fresh(1));
    else
      nodes[1].records.put(keys[n], fresh(2));
  }
  auto mine = nodes[0].records.rows;
  start();
  auto wanted = request_for(keys);
  wanted.gives = true;
  tell(nodes[0].aut, mover, wanted);
  size_t asked = 0;
  for (int i = 0; i < 100 && slots_told().size() < wanted.slots.size(); ++i) {
    run_ms(50);
    asked += answer_shard();
  }
  CAF_CHECK_EQUAL(asked, 225u);
  CAF_REQUIRE_EQUAL(slots_told().size(), wanted.slots.size());
  CAF_CHECK(compared[0].gives);
  CAF_CHECK(nodes[0].records.rows == mine);
  for (const auto& k : keys) {
    auto given = nodes[0].records.at(k);
    auto has = nodes[1].records.at(k);
    CAF_CHECK(core::same_version(
      core::merge(has, given, core::conflict_policy::siblings), has));
  }
  // It tells nothing about replicas.
  CAF_CHECK_EQUAL(nodes[0].context->statistics.peers[1].compared_us.load(), 0u);
  CAF_CHECK_EQUAL(nodes[1].context->statistics.peers[0].compared_us.load(), 0u);
}

CAF_TEST(what a home has long purged does not keep a left slot for ever) {
  compare_pair();
  auto k = left_key();
  nodes[0].records.put(k, fresh(1));
  nodes[1].records.refused = {k};
  start();
  auto wanted = request_for({k});
  wanted.gives = true;
  tell(nodes[0].aut, mover, wanted);
  for (int i = 0; i < 100 && compared.empty(); ++i) {
    run_ms(50);
    answer_shard();
  }
  CAF_CHECK(slots_told() == std::set<uint16_t>{core::slot_of(k, false)});
  CAF_CHECK_EQUAL(nodes[1].records.rows.count(k), 0u);
}

CAF_TEST(who is no home of a slot does not take it) {
  compare_pair();
  start();
  exchange_ask ask;
  ask.exchange = 5;
  ask.begins = true;
  ask.group = group;
  ask.epoch = view->id();
  auto begin = [&](const std::string& k) {
    auto slot = core::slot_of(k, false);
    ask.question.ranges = {{slot, slot}};
    say(frame_kind::exchange_ask, covey::serialize(ask));
    return last_answer().code;
  };
  CAF_CHECK(begin(left_key()) == errc::not_owner);
  CAF_CHECK(begin(key_where("pair",
                            [](const auto& list) {
                              return list.is_home(0);
                            }))
            == errc::none);
}

CAF_TEST(requests for what cannot be compared are ignored) {
  start();
  auto wanted = request_for({"a"});
  for (auto peer : {0, 7}) {
    wanted.peer = static_cast<core::member_index>(peer);
    tell(nodes[0].aut, mover, wanted);
  }
  wanted.peer = 1;
  wanted.slots = {core::slot_count};
  tell(nodes[0].aut, mover, wanted);
  wanted = request_for({"a"});
  ++wanted.group;
  tell(nodes[0].aut, mover, wanted);
  run_ms(100);
  CAF_CHECK_EQUAL(exchanges(), 0u);
}

CAF_TEST(a disk in doubt is compared while it gets slots) {
  keep_two_members();
  start();
  join();
  doubt_disk(*nodes[1].context, std::nullopt, "it was restored");
  run_ms(600'000);
  CAF_CHECK(!nodes[1].context->disk.doubt.is_raised());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace anti_entropy_moves_test
