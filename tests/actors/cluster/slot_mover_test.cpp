// The slot mover: slots come from whom they have to, are done once compared,
// and what is left over goes once others have it.

#define CAF_SUITE actors.slot_mover

#include "covey/tests/actors/cluster/slot_mover_fixture.hpp"

namespace slot_mover_test {

using namespace covey;
using fixture = test::mover_fixture;

namespace {

/// A second data centre gets all slots: n3, and after it this node, n4.
void get_data_centre(fixture& f) {
  auto far = std::make_shared<core::epoch>(f.view->epoch());
  far->members.push_back(fixture::make_member("n4"));
  far->members[2].data_centre = far->members[3].data_centre = "dc2";
  far->keyspaces = {fixture::make_keyspace("pair", 0)};
  auto& replication = far->keyspaces.front().replication;
  replication.per_data_centre = {{"dc1", 2}};
  f.view = std::make_shared<const core::cluster_view>(far);
  f.become_fourth();
  f.start();
  f.tell(f.aut, peer_up_atom::value, uint16_t{0}, f.n4.handle);
  core::alter_keyspace wider;
  wider.name = "pair";
  wider.replication = replication;
  wider.replication->per_data_centre.emplace("dc2", 2);
  f.decide(wider);
  f.all_adopt();
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(slot_mover_tests, fixture)

CAF_TEST(each slot that is gained comes from the home that it displaces) {
  start();
  weigh(0, 2);
  auto slots = gained();
  CAF_REQUIRE(slots.size() > 100);
  work();
  auto pair = core::keyspace_id("pair");
  CAF_CHECK_EQUAL(read_from.size(), slots.size());
  for (const auto& [slot, displaced] : slots) {
    CAF_REQUIRE(read_from[{pair, slot}] == std::set{displaced});
    CAF_REQUIRE(written.count({pair, slot}) == 1);
  }
  CAF_CHECK_EQUAL(compared.size(), slots.size());
  CAF_CHECK_EQUAL(node->statistics.moves.slots_done.load(), slots.size());
  CAF_CHECK_EQUAL(node->statistics.moves.records.load(), slots.size());
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
}

CAF_TEST(a replica that stays syncs from one that leaves its data centre) {
  auto x = std::make_shared<core::epoch>(view->epoch());
  x->members.push_back(make_member("n4"));
  x->members[0].data_centre = x->members[2].data_centre = "dc2";
  x->keyspaces = {make_keyspace("three", 3)};
  view = std::make_shared<const core::cluster_view>(x);
  become_fourth();
  start();
  tell(aut, peer_up_atom::value, uint16_t{0}, n4.handle);
  decide(core::leave_member{view->at(1).id});
  all_adopt();
  work(4000);
  const auto& ks = keyspace("three");
  size_t shared = 0;
  for (uint16_t slot = 0; slot < core::slot_count; ++slot) {
    auto before = ks.slots->before->at(slot);
    if (!before.is_home(1) || !before.is_home(3))
      continue;
    ++shared;
    CAF_REQUIRE(compared[{ks.group, slot}] == std::set<core::member_index>{1});
    CAF_REQUIRE(read_from.count({ks.id, slot}) == 0);
  }
  CAF_CHECK(shared > 100);
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
}

CAF_TEST(nothing is done that was not compared or is not on disk) {
  start();
  weigh(0, 2);
  for (int i = 0; i < 20; ++i) {
    answer(n2, 1, [&](auto& op) {
      return page_of(op, 1);
    });
    answer(n3, 2, [&](auto& op) {
      return page_of(op, 2);
    });
    tick();
  }
  // Pages were read, but their records wait for the disk.
  CAF_CHECK(repairs.comparisons.empty());
  answer(own, 0, [&](auto& op) {
    return stored(op);
  });
  tick();
  CAF_CHECK(!repairs.comparisons.empty());
  CAF_CHECK_EQUAL(node->statistics.moves.slots_done.load(), 0u);
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), 0u);
}

CAF_TEST(a page that fails is read again) {
  start();
  weigh(0, 2);
  // From the first tick on the budget fills.
  tick();
  tick();
  replica_answer refused;
  refused.code = errc::overloaded;
  auto n = answer(n2, 1,
                  [&](auto&) {
                    return refused;
                  })
           + answer(n3, 2, [&](auto&) {
               return refused;
             });
  CAF_CHECK(n > 0);
  pass_ms(config.retry_ms);
  work();
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
}

CAF_TEST(what was done is not done again after a restart) {
  start();
  weigh(0, 2);
  auto slots = gained();
  core::move_record record{view->id(), {}};
  auto group = keyspace("pair").group;
  auto half = slots.size() / 2;
  for (const auto& [slot, displaced] : slots)
    if (record.done.size() < half)
      record.done.push_back({group, slot});
  shard.rows["moves"] = core::encode(record);
  kill(aut);
  for (auto* x : {&n2, &n3, &own})
    x->ops.clear();
  start();
  work();
  CAF_CHECK_EQUAL(read_from.size(), slots.size() - half);
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
  auto saved = core::decode_move_record(shard.rows["moves"]);
  CAF_REQUIRE(saved);
  CAF_CHECK_EQUAL(saved->done.size(), slots.size());
  // A record of another change says nothing.
  decide(core::finish_change{view->at(0).id, view->id()});
  weigh(0, 3);
  read_from.clear();
  work();
  CAF_CHECK_EQUAL(read_from.size(), gained().size());
}

CAF_TEST(what a member that is gone had comes from those that are left) {
  start();
  auto who = make_member("n4");
  decide(core::add_member{who});
  tell(aut, peer_up_atom::value, uint16_t{3}, n4.handle);
  decide(core::finish_change{who.id, view->id()});
  see(2, core::health::down, {});
  tell(aut, peer_down_atom::value, uint16_t{2});
  decide(core::remove_member{view->at(2).id});
  // Who might still take a write that was planned before is no witness.
  work(100);
  CAF_CHECK(read_from.empty());
  // Nor is a member whose disk may be in doubt.
  beliefs.members[1].catching_up = beliefs.members[3].catching_up = true;
  all_adopt();
  work(100);
  CAF_CHECK(read_from.empty());
  beliefs.members[1].catching_up = beliefs.members[3].catching_up = false;
  all_adopt();
  work(20'000);
  CAF_CHECK(read_from.size() > gained().size());
  for (const auto& [what, from] : read_from) {
    CAF_REQUIRE_EQUAL(from.count(2), 0u);
    CAF_REQUIRE_EQUAL(from.size(), 1u);
  }
  // A majority of two, and of three, has one of so many others.
  for (const auto& [what, peers] : compared)
    CAF_REQUIRE_EQUAL(peers.size(),
                      what.first == keyspace("pair").group ? 1u : 2u);
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
}

CAF_TEST(homes that live give their slots when another member is replaced) {
  decide(core::add_keyspace{make_keyspace("single", 1)});
  decide(core::replace_member{view->at(2).id, make_member("n9")});
  // This is n9.
  become_fourth();
  start();
  tell(aut, peer_up_atom::value, uint16_t{0}, n4.handle);
  see(2, core::health::down, {});
  tell(aut, peer_down_atom::value, uint16_t{2});
  all_adopt();
  work(20'000);
  const auto& single = keyspace("single");
  size_t of_n2 = 0;
  for (const auto& x : core::plan_moves(
         *single.slots->before, *single.slots->after, view->epoch().members))
    if (x.displaced == 1) {
      ++of_n2;
      CAF_REQUIRE_EQUAL(read_from.count({single.id, x.slot}), 1u);
    }
  CAF_CHECK(of_n2 > 0);
}

CAF_TEST(a home whose disk has lost data is not copied) {
  start();
  weigh(0, 2);
  all_adopt();
  replica_answer lost;
  lost.code = errc::disk_lost;
  for (int i = 0; i < 2'000 && node->cluster.moves.copied == 0; ++i) {
    answer(n2, 1, [&](auto&) {
      return lost;
    });
    work(1);
  }
  for (const auto& [what, from] : read_from)
    CAF_REQUIRE(from == std::set<core::member_index>{2});
  CAF_CHECK_EQUAL(read_from.size(), gained().size());
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
}

CAF_TEST(a slot crosses once to a data centre where several get it) {
  get_data_centre(*this);
  work(100);
  CAF_CHECK(read_from.empty());
  CAF_CHECK_EQUAL(node->statistics.moves.stuck.load(), 0u);
  // It is silent for a moment.
  see(2, core::health::suspect, {view->id().number});
  work(100);
  CAF_CHECK(read_from.empty());
  see(2, core::health::up, {view->id().number, view->id().number});
  work(40'000);
  CAF_CHECK_EQUAL(read_from.size(), size_t{core::slot_count});
  for (const auto& [what, from] : read_from)
    CAF_REQUIRE(from == std::set<core::member_index>{2});
  // Those who had it say that all is there.
  for (const auto& [what, peers] : compared)
    CAF_REQUIRE(peers.count(0) + peers.count(1) > 0);
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
}

CAF_TEST(nobody waits for one in their data centre whose disk is full) {
  get_data_centre(*this);
  beliefs.members[2].disk_full = true;
  see(2, core::health::up, {view->id().number});
  work(100);
  CAF_CHECK(!read_from.empty());
}

CAF_TEST(nothing is read that the disk has no room for) {
  start();
  weigh(0, 2);
  node->disk.full = true;
  work(100);
  CAF_CHECK(read_from.empty());
  node->disk.full = false;
  work();
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
}

CAF_TEST(a source is asked again once its disk is whole) {
  decide(core::add_keyspace{make_keyspace("single", 1)});
  start();
  weigh(0, 2);
  all_adopt();
  replica_answer lost;
  lost.code = errc::disk_lost;
  for (int i = 0; i < 100; ++i) {
    answer(n2, 1, [&](auto&) {
      return lost;
    });
    work(1);
  }
  all_adopt();
  work(4'000);
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
}

CAF_TEST(a home that is away for a moment is waited for) {
  start();
  tell(aut, peer_down_atom::value, uint16_t{1});
  weigh(0, 2);
  work();
  size_t of_n2 = 0;
  for (const auto& [slot, displaced] : gained())
    of_n2 += displaced == 1 ? 1 : 0;
  CAF_CHECK_EQUAL(read_from.size(), gained().size() - of_n2);
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), 0u);
  CAF_CHECK(node->statistics.moves.stuck.load() > 0);
  tell(aut, peer_up_atom::value, uint16_t{1}, n2.handle);
  work();
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), view->id().number);
}

CAF_TEST(a change ends once all have copied and no quorum is left to others) {
  start();
  weigh(0, 2);
  node->cluster.moves.adopted[0] = view->id().number;
  work();
  CAF_CHECK(keeper.proposals.empty());
  // Of two homes a majority is both.
  see(1, core::health::up, {view->id().number, 0, 0, 0, 0, 0});
  tick();
  CAF_REQUIRE_EQUAL(keeper.proposals.size(), 1u);
  const auto* end
    = std::get_if<core::finish_change>(&keeper.proposals[0].change);
  CAF_REQUIRE(end != nullptr);
  CAF_CHECK(end->id == view->at(0).id);
  CAF_CHECK(end->since == view->id());
}

CAF_TEST(a change makes way for one that gives up whom it waits for) {
  start();
  for (const auto* name : {"n4", "n5"}) {
    auto who = make_member(name);
    decide(core::add_member{who});
    decide(core::finish_change{who.id, view->id()});
  }
  decide(core::leave_member{view->at(2).id});
  see(1, core::health::down, {});
  tick();
  CAF_CHECK(keeper.proposals.empty());
  decide(core::remove_member{view->at(1).id});
  tick();
  CAF_REQUIRE_EQUAL(keeper.proposals.size(), 1u);
  decide(keeper.proposals[0].change);
  CAF_CHECK(view->change()->member == view->at(1).id);
  CAF_CHECK_EQUAL(view->epoch().changes.size(), 2u);
}

CAF_TEST(copying is slower while requests feel it here or at a source) {
  // So that it lasts.
  config.window = 2;
  start();
  weigh(0, 2);
  auto rate_after = [&](int ticks) {
    while (ticks-- > 0)
      work(1);
    return node->statistics.moves.bytes_per_s.load();
  };
  CAF_CHECK_EQUAL(rate_after(1), config.bytes_per_s);
  asked = true;
  auto grown = rate_after(40);
  CAF_CHECK(grown > config.busy_bytes_per_s);
  CAF_CHECK(grown < config.bytes_per_s / 2);
  ++slowed;
  CAF_CHECK(rate_after(10) < grown / 2 + config.busy_bytes_per_s / 2);
  node->cluster.moves.set_mb_per_s = 3;
  CAF_CHECK_EQUAL(rate_after(1), 3u << 20);
  node->cluster.moves.set_mb_per_s = 0;
  asked = false;
  CAF_CHECK_EQUAL(rate_after(60), config.bytes_per_s);
  // Clients ask this node, too.
  node->worker.counters.gets += 100;
  CAF_CHECK_EQUAL(rate_after(1), config.busy_bytes_per_s);
}

CAF_TEST(slots that have gone are deleted once a home has what was in them) {
  start();
  weigh(1, 8);
  decide(core::finish_change{view->at(1).id, view->id()});
  auto group = keyspace("pair").group;
  uint16_t lost = 0;
  while (keyspace("pair").at(lost).is_home(0))
    ++lost;
  uint16_t held = 0;
  while (!keyspace("pair").at(held).is_home(0))
    ++held;
  shard.held = {{group, std::min(lost, held)}, {group, std::max(lost, held)}};
  for (int i = 0; i < 3; ++i)
    pass_ms(config.look_ms), tick();
  CAF_REQUIRE_EQUAL(repairs.comparisons.size(), 1u);
  CAF_CHECK(repairs.comparisons[0].gives);
  CAF_CHECK(keyspace("pair").at(lost).is_home(repairs.comparisons[0].peer));
  CAF_CHECK(shard.removed.empty());
  CAF_CHECK_EQUAL(node->statistics.moves.left_over.load(), 1u);
  compare_all();
  tick();
  CAF_REQUIRE_EQUAL(shard.removed.size(), 1u);
  CAF_CHECK_EQUAL(shard.removed[0].slot, lost);
  CAF_CHECK_EQUAL(node->statistics.moves.left_over.load(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace slot_mover_test
