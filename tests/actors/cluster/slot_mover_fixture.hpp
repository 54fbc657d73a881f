// A slot mover among played replicas, which copies, compares and gives.

#pragma once

#include "covey/actors/cluster/slot_mover.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/rebalancing/move_record.hpp"
#include "covey/core/leaderless/quorums/scan_page.hpp"
#include "covey/tests/actors/fixture.hpp"

#include <set>

namespace covey::test {

struct mover_fixture : node_fixture {
  mover_fixture()
    : shard(play_shard()), own(play_replica()), n2(play_replica()),
      n3(play_replica()), n4(play_replica()), repairs(play_anti_entropy()),
      keeper(play_epoch_keeper()) {
    config.window = 8;
  }

  void start() {
    slot_mover_collaborators with;
    with.shards = {shard.handle};
    with.replicas = {own.handle};
    with.repairs = repairs.handle;
    with.keeper = keeper.handle;
    aut = keep(sys.spawn(slot_mover, config, node_context_ptr{node}, with));
    sched.run();
    tell(aut, peer_up_atom::value, uint16_t{1}, n2.handle);
    tell(aut, peer_up_atom::value, uint16_t{2}, n3.handle);
  }
  /// The next epoch, by one change.
  void decide(const core::epoch_change& what) {
    auto made = core::make_next(view->epoch(), what);
    CAF_REQUIRE_EQUAL(made.error, "");
    view = std::make_shared<const core::cluster_view>(
      *view, std::make_shared<const core::epoch>(*made.next));
    node->replace_view(view);
    if (aut)
      tell(aut, view_atom::value, view);
  }
  void weigh(core::member_index m, uint32_t weight) {
    decide(core::set_weight{view->at(m).id, weight});
  }
  void tick() {
    pass_ms(50);
    tell(aut, tick_atom::value);
  }
  /// One answer to each operation that waits at `x`, by what `make` says.
  template <class F>
  size_t answer(test::played_replica& x, core::member_index m, F make) {
    auto ops = std::exchange(x.ops, {});
    replica_answers batch;
    batch.from = m;
    for (auto& op : ops) {
      auto a = make(op);
      a.id = op.id;
      batch.answers.push_back(std::move(a));
    }
    if (!ops.empty())
      tell(aut, std::move(batch));
    return ops.size();
  }
  /// Every slot has one record, named after its keyspace and slot.
  replica_answer page_of(const replica_op& op, core::member_index from) {
    CAF_REQUIRE(op.verb() == replica_verb::scan);
    CAF_REQUIRE(op.background);
    CAF_REQUIRE_EQUAL(op.slot, op.as<replica_scan>().last_slot);
    CAF_REQUIRE(op.epoch == view->id());
    read_from[{op.keyspace, op.slot}].insert(from);
    std::string rows;
    core::append_row(rows, "k" + std::to_string(op.slot), "record");
    replica_answer a;
    a.kind = answer_kind::page;
    a.bytes = core::encode_page(op.slot + 1u, {}, rows);
    a.asked = asked;
    a.slowed = slowed;
    return a;
  }
  replica_answer stored(const replica_op& op) {
    CAF_REQUIRE(op.verb() == replica_verb::write);
    written.emplace(op.keyspace, op.slot);
    replica_answer a;
    a.kind = answer_kind::durable;
    return a;
  }
  void compare_all() {
    for (const auto& x : std::exchange(repairs.comparisons, {})) {
      for (auto slot : x.slots)
        compared[{x.group, slot}].insert(x.peer);
      tell(aut, slots_compared{x.peer, x.group, x.slots, x.gives});
    }
  }
  /// Everybody does what they are asked, until nothing is.
  void work(int ticks = 400) {
    for (int quiet = 0; quiet < 5 && ticks-- > 0;) {
      auto n = answer(n2, 1,
                      [&](auto& op) {
                        return page_of(op, 1);
                      })
               + answer(n3, 2,
                        [&](auto& op) {
                          return page_of(op, 2);
                        })
               + answer(n4, 3,
                        [&](auto& op) {
                          return page_of(op, 3);
                        })
               + answer(own, 0,
                        [&](auto& op) {
                          return stored(op);
                        })
               + repairs.comparisons.size();
      compare_all();
      tick();
      quiet = n == 0 ? quiet + 1 : 0;
    }
  }
  std::map<uint16_t, core::member_index> gained() const {
    std::map<uint16_t, core::member_index> result;
    const auto& slots = *keyspace("pair").slots;
    for (const auto& x :
         core::plan_moves(*slots.before, *slots.after, view->epoch().members))
      if (x.to == 0)
        result[x.slot] = x.displaced.value();
    return result;
  }
  void see(core::member_index m, core::health state, core::move_state moving) {
    beliefs.members.resize(view->members());
    beliefs.members[m].state = state;
    beliefs.members[m].moving = moving;
    tell(aut, liveness_atom::value,
         liveness_ptr{std::make_shared<core::liveness_view>(beliefs)});
  }

  /// This node is the fourth member of the view.
  void become_fourth() {
    auto before = std::exchange(
      node, std::make_shared<node_context>(view, core::member_index{3}, 1));
    node->wall_us = before->wall_us;
    node->log = before->log;
  }
  /// All others say that they take nothing any more that was planned before.
  void all_adopt() {
    beliefs.members.resize(view->members());
    for (auto& x : beliefs.members)
      x.moving.adopted = view->id().number;
    tell(aut, liveness_atom::value,
         liveness_ptr{std::make_shared<core::liveness_view>(beliefs)});
  }

  slot_mover_config config;
  test::played_shard& shard;
  test::played_replica& own;
  test::played_replica& n2;
  test::played_replica& n3;
  test::played_replica& n4;
  test::played_anti_entropy& repairs;
  test::played_epoch_keeper& keeper;
  slot_mover_actor aut;
  /// What sources say of their requests.
  bool asked = false;
  uint32_t slowed = 7;
  core::liveness_view beliefs;
  std::map<std::pair<uint32_t, uint16_t>, std::set<core::member_index>>
    read_from;
  std::set<std::pair<uint32_t, uint16_t>> written;
  std::map<std::pair<uint32_t, uint16_t>, std::set<core::member_index>>
    compared;
};

} // namespace covey::test
