// Joins, removals and the autoscaler with disks of different sizes.

#define CAF_SUITE core.room

#include "covey/core/cluster/changes/change_moves.hpp"
#include "covey/core/cluster/changes/limit_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/changes/room_watch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/core/cluster/changes/disk_cluster.hpp"

namespace room_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

bool mentions(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

disk_cluster equal_disks(size_t members, uint32_t partitions) {
  return {std::vector<machine>(members, {1000}), partitions};
}

disk_cluster three_racks() {
  return {{{1000, "r1"}, {1000, "r2"}, {1000, "r3"}}, 1};
}

/// Calls the watch as a node would.
struct watcher {
  std::optional<epoch_change> look(const disk_cluster& x,
                                   std::vector<uuid> joiners = {}) {
    watch.adopt(x.now());
    seen.members.resize(x.view().members());
    auto space = x.space();
    for (member_index m = 0; m < x.view().members(); ++m)
      seen.members[m].disk_full = space.disks[m].room == 0;
    now_ms += room_watch::look_ms;
    return watch.due(
      x.view(), seen, {std::move(joiners)},
      [&space] {
        return space;
      },
      now_ms);
  }

  room_watch watch;
  liveness_view seen;
  uint64_t now_ms = 0;
};

/// Adds the machines that the autoscaler orders, and returns their number.
size_t autoscale(disk_cluster& x, const scaling_goals& goals) {
  auto self = x.now().members[0].id;
  CAF_REQUIRE_EQUAL(x.try_to_decide(name_scaler{self, x.now().scales.who}), "");
  size_t result = 0;
  for (auto advice = x.advice(goals); advice.what == scaling::add;
       advice = x.advice(goals), ++result) {
    scaling_order order{scaling::add,
                        {},
                        1,
                        advice.data_centre,
                        advice.rack,
                        static_cast<uint32_t>(x.view().members() + 1),
                        1,
                        {}};
    CAF_REQUIRE_EQUAL(x.try_to_decide(order_scaling{self, order}), "");
    CAF_REQUIRE_EQUAL(x.try_join({1000, advice.rack, advice.data_centre}), "");
    CAF_REQUIRE_EQUAL(
      x.try_to_decide(end_scaling{self, x.now().scales.order.since}), "");
    x.balance();
    CAF_CHECK_GREATER(x.held(static_cast<member_index>(x.view().members() - 1)),
                      0U);
  }
  return result;
}

} // namespace

CAF_TEST(the only partition leaves a small disk whether it leads there
         or not ) {
  for (size_t position = 0; position < 3; ++position) {
    auto x = equal_disks(4, 1);
    auto small = x.voters(0)[position];
    x.capacities[small] = 90 * mb;
    x.partition_bytes[0] = 100 * mb;
    x.balance();
    CAF_CHECK_EQUAL(x.held(small), 0U);
  }
}

CAF_TEST(a small node joins without the partitions that do not fit) {
  auto x = equal_disks(3, 8);
  x.partition_bytes.assign(8, 1 * mb);
  x.partition_bytes[0] = x.partition_bytes[1] = 200 * mb;
  CAF_REQUIRE_EQUAL(x.try_join({100}), "");
  x.balance();
  CAF_CHECK(x.held(3) > 0 && x.held(3) < 10 * mb);
}

CAF_TEST(
  a small node gets fewer slots and all of them back with a larger disk) {
  auto x = equal_disks(4, 1);
  x.slot_bytes = 400 * mb;
  CAF_REQUIRE_EQUAL(x.try_join({150}), "");
  CAF_CHECK(x.fill(4) > 0.1 && x.fill(4) < crowded_fill);
  CAF_CHECK_EQUAL(epoch_hash(decode_epoch(encode(x.now())).value()),
                  epoch_hash(x.now()));
  auto for_caches = cache_members(x.now());
  CAF_CHECK_EQUAL(for_caches[4].ring_share, full_ring_share);
  x.capacities[4] = 1000 * mb;
  x.balance();
  CAF_CHECK_EQUAL(x.view().at(4).ring_share, full_ring_share);
}

CAF_TEST(ring shares wait for the end of an upgrade) {
  auto x = equal_disks(4, 1);
  x.slot_bytes = 400 * mb;
  auto who = x.admit({150});
  auto old = x.now();
  old.version = oldest_cluster_version;
  CAF_CHECK(make_next(old, start_joins{{who}}, x.space()).lacks_room == 4);
  CAF_CHECK(!make_next(old, adjust_ring_shares{}, x.space()).next);
}

CAF_TEST(a cancelled join leaves shares and replicas as they were) {
  auto x = equal_disks(5, 8);
  x.slot_bytes = 200 * mb;
  x.partition_bytes.assign(8, 20 * mb);
  auto who = x.admit({150});
  CAF_REQUIRE_EQUAL(x.try_to_decide(start_joins{{who}}), "");
  CAF_REQUIRE_LESS(x.view().at(5).next_ring_share, full_ring_share);
  CAF_REQUIRE_EQUAL(x.try_to_decide(cancel_change{who}), "");
  for (uint32_t id = 0; id < 8; ++id) {
    auto voters = partition_placement{x.view()}.members(x.ks(), id).voters;
    CAF_CHECK(
      std::is_permutation(voters.begin(), voters.end(), x.voters(id).begin()));
  }
}

CAF_TEST(a join that cannot fit is held and others join meanwhile) {
  disk_cluster x{{{1000, "r1"}, {1000, "r1"}, {1000, "r2"}}, 1};
  x.partition_bytes[0] = 400 * mb;
  // The only node of a third rack gets a copy of everything.
  auto small = x.admit({100, "r3"});
  auto large = x.admit({1000, "r2"});
  watcher node;
  auto step = node.look(x, {small, large}).value();
  CAF_CHECK(std::get<start_joins>(step).ids == std::vector{large});
  CAF_CHECK(mentions(
    node.watch.problems().at(0),
    "n103 would need 600 MB for its new replicas, but has only 100 MB"));
  CAF_REQUIRE_EQUAL(x.try_change(step), "");
  CAF_CHECK(!node.look(x, {small}));
  x.capacities[3] = 1000 * mb;
  CAF_CHECK_EQUAL(x.try_change(node.look(x, {small}).value()), "");
}

CAF_TEST(a join whose node fills up waits again) {
  auto x = equal_disks(3, 1);
  x.slot_bytes = 400 * mb;
  auto who = x.admit({1000});
  CAF_REQUIRE_EQUAL(x.try_to_decide(start_joins{{who}}), "");
  watcher node;
  CAF_CHECK(!node.look(x));
  x.capacities[3] = 200 * mb;
  CAF_REQUIRE_EQUAL(x.try_to_decide(node.look(x).value()), "");
  CAF_CHECK(waiting_members(x.now()) == std::vector<member_index>{3});
  CAF_CHECK_EQUAL(x.try_change(node.look(x, {who}).value()), "");
  CAF_CHECK_LESS(x.fill(3), crowded_fill);
}

CAF_TEST(a decommission whose receiver is full lets a join go first) {
  auto x = equal_disks(4, 1);
  x.slot_bytes = 400 * mb;
  CAF_REQUIRE_EQUAL(x.try_to_decide(leave_member{x.view().at(3).id}), "");
  x.capacities[0] = x.held(0);
  watcher node;
  for (uint64_t ms = 0; ms < room_watch::first_patience_ms;
       ms += room_watch::look_ms)
    CAF_CHECK(node.watch.problems().empty() && !node.look(x));
  CAF_CHECK(mentions(node.watch.problems().at(0), "n100 would need"));
  auto who = x.admit({1000});
  CAF_REQUIRE_EQUAL(x.try_to_decide(node.look(x, {who}).value()), "");
  CAF_CHECK(x.view().change()->member == who);
  x.finish();
  CAF_CHECK(x.view().change()->kind == change_kind::leave);
}

CAF_TEST(changes that cannot fit are refused also while they would be queued) {
  disk_cluster x{{{1000}, {1000}, {1000}, {1000}, {350}}, 1};
  x.slot_bytes = 400 * mb;
  x.balance();
  alter_keyspace five;
  five.name = "slots";
  five.replication = parse_replication("5");
  five.together = true;
  CAF_CHECK(mentions(x.try_to_decide(five), "n104 would need"));
  CAF_REQUIRE_EQUAL(x.try_to_decide(leave_member{x.view().at(0).id}), "");
  CAF_CHECK(mentions(x.try_to_decide(leave_member{x.view().at(1).id}),
                     "n104 would need"));
  CAF_CHECK(mentions(x.try_to_decide(remove_member{x.view().at(1).id}),
                     "n104 would need"));
}

CAF_TEST(a higher replication gives a small disk fewer slots) {
  disk_cluster x{{{2000}, {2000}, {2000}, {190}}, 1, "1"};
  x.slot_bytes = 240 * mb;
  alter_keyspace three;
  three.name = "slots";
  three.replication = parse_replication("3");
  three.together = true;
  CAF_REQUIRE_EQUAL(x.try_change(three), "");
  CAF_CHECK_LESS(x.fill(3), crowded_fill);
}

CAF_TEST(a replacement gets the partitions whatever its name) {
  for (const auto* name : {"a", "b", "c", "d", "e", "f"}) {
    disk_cluster x{{{2000}, {2000}, {2000}, {40}}, 4};
    x.partition_bytes.assign(4, 50 * mb);
    x.balance();
    auto who = make_member(name, "a");
    who.rack = "r1";
    CAF_REQUIRE_EQUAL(x.try_to_decide(replace_member{x.view().at(1).id, who}),
                      "");
    for (uint32_t id = 0; id < 4; ++id)
      CAF_CHECK(!x.ks().at(slot_of_partition(x.ks(), id)).is_home(3));
  }
}

CAF_TEST(a replacement that is too small gets fewer slots or is refused) {
  for (size_t members : {3U, 5U}) {
    auto x = equal_disks(members, 1);
    x.slot_bytes = 200 * mb;
    replace_member change{x.view().at(1).id, make_member("small", "a")};
    change.who.rack = "r1";
    change.disk_room = 100 * mb;
    auto error = x.try_to_decide(change);
    CAF_CHECK(members == 3
                ? mentions(error, "restart it with a larger disk")
                : x.now().members.back().next_ring_share < full_ring_share / 2);
  }
}

CAF_TEST(a disk of the same size can replace one that is nearly full) {
  disk_cluster x{{{100'000}, {100'000}, {100'000}}, 1};
  x.slot_bytes = 88'000 * mb;
  replace_member change{x.view().at(1).id, make_member("same", "a")};
  change.disk_room = x.capacities[1];
  CAF_CHECK_EQUAL(x.try_to_decide(change), "");
}

CAF_TEST(one full disk gives up slots and two need a new node) {
  auto x = equal_disks(5, 1);
  x.slot_bytes = 100 * mb;
  x.capacities[4] = x.held(4);
  CAF_REQUIRE_EQUAL(x.try_to_decide(adjust_ring_shares{}), "");
  auto carrier = x.view().change()->member;
  CAF_CHECK(make_next(x.now(), leave_member{carrier}).next);
  CAF_REQUIRE_EQUAL(x.try_to_decide(cancel_change{carrier}), "");
  x.capacities[3] = x.held(3);
  CAF_CHECK(mentions(x.try_to_decide(adjust_ring_shares{}), "add a node"));
  CAF_CHECK(x.advice({}).what == scaling::add);
}

CAF_TEST(a lowered limit counts only if all members have it) {
  const std::string name = "limits.siblings";
  lowered_limits own{{{name, "8"}}, {{name, "64"}}};
  auto all_lowered = highest_limits(own, {own.values, {{name, "10"}}});
  CAF_CHECK_EQUAL(all_lowered.implied.at(name), "10");
  auto one_lowered = highest_limits(own, {own.values, {}});
  CAF_CHECK_EQUAL(one_lowered.implied.at(name), "64");
}

CAF_TEST(the size of a change counts slots and partitions) {
  auto x = equal_disks(4, 4);
  x.slot_bytes = 64 * mb;
  x.partition_bytes.assign(4, 50 * mb);
  auto who = x.view().at(1).id;
  auto held = x.held(1);
  CAF_REQUIRE_EQUAL(x.try_to_decide(leave_member{who}), "");
  uint64_t bytes = 0;
  for (const auto& [way, size] : moves_of_change(x.now(), who, x.space()))
    bytes += size.bytes;
  CAF_CHECK_EQUAL(bytes, held);
  CAF_CHECK_EQUAL(size_of_active_change(x.view(), x.space()).bytes, held);
}

CAF_TEST(the target of a split avoids a disk without room) {
  for (member_index small = 0; small < 4; ++small) {
    auto x = equal_disks(4, 1);
    x.partition_bytes[0] = 100 * mb;
    x.capacities[small] = x.held(small) + 50 * mb;
    CAF_REQUIRE_EQUAL(x.try_to_decide(begin_split{"default"}), "");
    auto target = x.ks().layout.pending.value().target.id;
    auto voters = partition_placement{x.view()}.members(x.ks(), target).voters;
    CAF_CHECK_EQUAL(std::count(voters.begin(), voters.end(), small), 0);
  }
}

CAF_TEST(the autoscaler orders only the machines that get data) {
  for (double goal : {0.75, 0.06})
    for (uint32_t databases : {1U, 2U, 4U, 8U}) {
      auto x = equal_disks(3, databases);
      x.partition_bytes.assign(
        databases, static_cast<uint64_t>(1050 * goal * mb / databases));
      scaling_goals goals;
      goals.disk = goal;
      auto added = autoscale(x, goals);
      CAF_MESSAGE(databases << " databases: " << added << " machines");
      CAF_CHECK_EQUAL(added == 0, databases == 1);
      CAF_CHECK(databases == 1 || x.peak() <= goal);
      CAF_CHECK_EQUAL(
        mentions(x.advice(goals).why, "'covey keyspace split default'"),
        databases == 1);
    }
}

CAF_TEST(the autoscaler adds a node in the data centre and rack that need it) {
  disk_cluster x{{{2000, "r1", "east"},
                  {2000, "r2", "east"},
                  {2000, "r1", "west"},
                  {1000, "r2", "west"}},
                 1,
                 "east:2,west:2"};
  x.slot_bytes = 800 * mb;
  auto advice = x.advice({});
  CAF_CHECK(advice.what == scaling::add);
  CAF_CHECK_EQUAL(advice.data_centre + '/' + advice.rack, "west/r2");
}

CAF_TEST(the autoscaler retires only its own nodes and only with all copies) {
  auto x = three_racks();
  CAF_REQUIRE_EQUAL(x.try_join({1000, "r1"}), "");
  CAF_CHECK(mentions(x.advice({}).why, "only nodes that it has added"));
  scaling_goals five;
  five.least_nodes = 5;
  x.slot_bytes = 100 * mb;
  CAF_REQUIRE_EQUAL(autoscale(x, five), 1U);
  CAF_REQUIRE_EQUAL(x.try_join({1000, x.view().at(4).rack}), "");
  CAF_CHECK(x.advice({}).what == scaling::retire && x.advice({}).who == 4);
  CAF_CHECK(
    mentions(x.advice({}, "n100 is catching up").why, "short of copies"));
}

CAF_TEST(
  a written limit raises that of the cluster and an implied one does not ) {
  auto x = three_racks();
  const std::string name = "limits.value-bytes";
  CAF_CHECK_EQUAL(x.try_to_decide(store_limits{{{name, "900"}}, {}}), "");
  CAF_CHECK_NOT_EQUAL(x.try_to_decide(store_limits{{{name, "2000"}}, {}}), "");
  CAF_CHECK_NOT_EQUAL(x.try_to_decide(store_limits{{}, {{name, "99"}}}), "");
  CAF_CHECK_EQUAL(x.try_to_decide(store_limits{{}, {{name, "1000"}}}), "");
  CAF_CHECK_EQUAL(x.now().settings.at(name), "1000");
}

} // namespace room_test
