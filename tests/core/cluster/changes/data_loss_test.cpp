// Members that are gone for good: what is left of their slots, how requests
// meet it, and who copies it.

#define CAF_SUITE core.data_loss

#include "covey/core/cluster/changes/data_loss.hpp"
#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/rebalancing/move_plan.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/leaderless/quorums/consistency.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <set>

namespace data_loss_test {

using namespace covey::core;
using covey::core::test::make_member;

namespace {

/// n1 to n5 in one data centre; keyspaces of one, two and three replicas.
epoch make_epoch() {
  epoch result;
  result.id = {1, 7};
  result.cluster = "test";
  for (const auto* name : {"n1", "n2", "n3", "n4", "n5"})
    result.members.push_back(make_member(name));
  for (uint32_t n : {1, 2, 3}) {
    result.keyspaces.emplace_back();
    result.keyspaces.back().name = "k" + std::to_string(n);
    result.keyspaces.back().replication.total = n;
  }
  return result;
}

epoch after(const epoch& x, const epoch_change& change) {
  auto made = make_next(x, change);
  if (!made.next)
    CAF_FAIL("refused: " << made.error);
  CAF_CHECK(decode_epoch(encode(*made.next)).has_value());
  return *made.next;
}

/// Only n1 to n<count> go on.
epoch survived_by(const epoch& x, size_t count) {
  force_generation change;
  for (size_t i = 0; i < count; ++i)
    change.survivors.push_back(x.members[i].id);
  return after(x, change);
}

cluster_view view_of(const epoch& x) {
  return cluster_view{std::make_shared<const epoch>(x)};
}

uint32_t count_of(const std::vector<slot_loss>& losses, const char* keyspace,
                  uint32_t left) {
  for (const auto& x : losses)
    if (x.keyspace == keyspace && x.left == left)
      return static_cast<uint32_t>(x.slots.size());
  return 0;
}

liveness_view with_down(std::initializer_list<member_index> down) {
  liveness_view result;
  result.members.resize(8);
  for (auto m : down)
    result.members[m].state = health::down;
  return result;
}

bool contains(const std::string& text, const std::string& part) {
  auto found = text.find(part) != std::string::npos;
  if (!found)
    CAF_MESSAGE("no \"" << part << "\" in \"" << text << "\"");
  return found;
}

} // namespace

CAF_TEST(losses tell how many replicas are left) {
  auto x = make_epoch();
  CAF_CHECK(losses_of(x).empty());
  auto y = survived_by(x, 2);
  auto losses = losses_of(y);
  ring one{x.members, x.keyspaces[0].replication};
  CAF_CHECK_EQUAL(count_of(losses, "k1", 0),
                  one.slots_of(2) + one.slots_of(3) + one.slots_of(4));
  // Of three replicas one at least is left or none, never three of two.
  uint32_t slots = 0;
  for (uint32_t left : {0, 1, 2})
    slots += count_of(losses, "k3", left);
  CAF_CHECK_EQUAL(slots, slot_count);
  CAF_CHECK(count_of(losses, "k3", 0) > 0);
}

CAF_TEST(a lost partition of an ordered keyspace counts as its share of slots) {
  auto x = survived_by(make_epoch(), 2);
  auto& ks = x.keyspaces[0];
  ks.policy = conflict_policy::linearizable;
  ks.partitions = 1;
  ks.layout.is_ordered = true;
  ks.layout.added = {{1, 1, 0, 0, {}, "m"}};
  auto upper = reported_slot(ks, "z");
  CAF_CHECK_EQUAL(upper, slot_count / 2);
  // Each placement loses the upper partition or keeps it.
  std::set<uint32_t> counts;
  for (uint32_t slot = 0; slot < slot_count; slot += slot_count / 16) {
    ks.layout.added[0].placing_slot = slot;
    counts.insert(count_of(losses_of(x), "k1", 0));
  }
  CAF_REQUIRE_EQUAL(counts.size(), 2U);
  CAF_CHECK_EQUAL(*counts.rbegin() - *counts.begin(), slot_count / 2);
}

CAF_TEST(what is left is a home of before and nothing that is gone is) {
  auto x = make_epoch();
  auto old = view_of(x);
  auto y = survived_by(x, 2);
  cluster_view view{old, std::make_shared<const epoch>(y)};
  for (const auto& ks : view.keyspaces())
    for (uint32_t i = 0; i < slot_count; ++i) {
      auto slot = static_cast<uint16_t>(i);
      auto was = old.find_keyspace(ks.id)->at(slot);
      auto is = ks.at(slot);
      uint32_t left = 0;
      for (uint32_t j = 0; j < was.homes; ++j)
        left += was[j] < 2 ? 1 : 0;
      for (uint32_t j = 0; j < is.homes; ++j) {
        CAF_REQUIRE(is[j] < 2);
        auto before = left == 0 || was.is_home(is[j]);
        CAF_REQUIRE_EQUAL((is.before >> j & 1) != 0, before);
      }
      CAF_REQUIRE(count(is.after) == std::min(ks.replication.replicas(), 2u));
    }
  // When all is copied the slots lie where they were to lie.
  auto z = after(y, finish_change{y.changes[0].member, y.changes[0].since});
  CAF_CHECK(z.lost.empty());
  cluster_view last{view, std::make_shared<const epoch>(z)};
  auto fresh = view_of(z);
  for (const auto& ks : last.keyspaces())
    for (uint32_t i = 0; i < slot_count; i += 5) {
      auto slot = static_cast<uint16_t>(i);
      CAF_REQUIRE(!ks.at(slot).moves());
      CAF_REQUIRE(
        same_homes(ks.at(slot), fresh.find_keyspace(ks.id)->at(slot)));
    }
}

CAF_TEST(a slot is copied from what is left of it) {
  auto x = make_epoch();
  auto y = survived_by(x, 3);
  auto view = view_of(y);
  auto moves = moves_of(view);
  auto all = [](member_index) {
    return answers::now;
  };
  for (const auto& ks : view.keyspaces())
    for (const auto& move : moves.by_group[ks.group]) {
      auto list = ks.at(move.slot);
      CAF_REQUIRE(!move.displaced);
      auto from = sources_without(list, y.members, move.to, all);
      // Of three replicas a write has reached two: two of them are asked, or
      // the one that is left.
      auto most = ks.replication.replicas() == 3 ? 2u : 1u;
      CAF_REQUIRE(from.size() == std::min(count(list.before), most));
    }
  // The end waits for all who are left, and for nobody who is gone.
  CAF_CHECK(may_end(view, moves, [&](member_index m) {
    return m < 3 ? move_state{y.id.number, y.id.number} : move_state{};
  }));
  CAF_CHECK(!may_end(view, moves, [&](member_index m) {
    return m < 2 ? move_state{y.id.number, y.id.number} : move_state{};
  }));
}

CAF_TEST(a request asks so many of those left that none is overlooked) {
  // Of five homes those at 0 to 2 are left; 3 and 4 come.
  std::vector<std::string> same(5, "dc");
  auto level = [&](const char* text) {
    return *requirement_of_move(*parse_consistency(text), same, 0b00111,
                                0b11111, "dc");
  };
  // A write may have been at 0, and at the two that are gone.
  CAF_CHECK(level("QUORUM").met(0b00111));
  CAF_CHECK(!level("QUORUM").met(0b11110));
  CAF_CHECK(level("ONE").met(0b00100));
  CAF_CHECK(!level("ONE").met(0b11000));
  CAF_CHECK(level("4").met(0b01111));
  // All homes in the data centre are gone: elsewhere something is left.
  std::vector<std::string> two{"a", "b"};
  auto local = requirement_of_move(*parse_consistency("LOCAL_QUORUM"), two,
                                   0b01, 0b11, "b");
  CAF_REQUIRE(local.has_value());
  CAF_CHECK(local->met(0b11));
  CAF_CHECK(!local->met(0b10));
}

CAF_TEST(a second disaster adds to the first) {
  auto x = survived_by(make_epoch(), 3);
  auto y = survived_by(x, 2);
  CAF_CHECK(y.id == (epoch_id{3, 9}));
  CAF_CHECK_EQUAL(y.lost.size(), 3u);
  CAF_REQUIRE_EQUAL(y.changes.size(), 1u);
  CAF_CHECK(y.changes[0].since == y.id);
}

// -- accepting

CAF_TEST(only what nobody can give is done without) {
  auto x = make_epoch();
  std::string error;
  CAF_CHECK(!accepted_loss(view_of(x), with_down({2}), {}, error));
  CAF_CHECK(contains(error, "no membership change is in progress"));
  // n3 has lost its disk and comes back under another id.
  auto who = x.members[2];
  who.id = {9, 9};
  auto y = after(x, replace_member{x.members[2].id, who});
  auto view = view_of(y);
  auto found = accepted_loss(view, with_down({2}), {}, error = {});
  CAF_CHECK_EQUAL(error, "");
  CAF_REQUIRE(found.has_value());
  CAF_CHECK(found->members == std::vector<uuid>{x.members[2].id});
  auto z = after(y, *found);
  // The change goes on from where it was.
  CAF_CHECK(z.changes[0].since == y.changes[0].since);
  ring one{x.members, x.keyspaces[0].replication};
  CAF_CHECK_EQUAL(count_of(losses_of(z), "k1", 0), one.slots_of(2));
  cluster_view next{view, std::make_shared<const epoch>(z)};
  const auto& k1 = next.keyspaces()[0];
  for (uint32_t i = 0; i < slot_count; ++i)
    if (auto slot = static_cast<uint16_t>(i); one.at(slot).is_home(2)) {
      auto list = k1.at(slot);
      CAF_REQUIRE(!list.moves());
      CAF_REQUIRE_EQUAL(list.homes, 1u);
      CAF_REQUIRE_EQUAL(list[0], 5u);
    }
  // Nothing waits any more.
  CAF_CHECK(!accepted_loss(next, with_down({2}), {}, error));
  CAF_CHECK(contains(error, "no slot is waiting"));
}

CAF_TEST(who is down and may have the data has to be named) {
  auto x = make_epoch();
  auto who = x.members[2];
  who.id = {9, 9};
  auto y = after(x, replace_member{x.members[2].id, who});
  auto view = view_of(y);
  // n4 has what n3 has lost, of two replicas.
  auto n4 = x.members[3].id;
  std::string error;
  CAF_CHECK(!accepted_loss(view, with_down({2, 3}), {}, error));
  CAF_CHECK(contains(error, "n4"));
  CAF_CHECK(!accepted_loss(view, with_down({2}), {n4}, error));
  CAF_CHECK(contains(error, "n4 is up"));
  auto found = accepted_loss(view, with_down({2, 3}), {n4}, error = {});
  CAF_REQUIRE(found.has_value());
  CAF_CHECK_EQUAL(found->members.size(), 2u);
  auto z = after(y, *found);
  CAF_CHECK(contains(difference(y, z), "data of member n4"));
  // It stays a member, and nobody waits until it has its slots again.
  auto moves = moves_of(view_of(z));
  CAF_CHECK(moves.awaited == std::set<member_index>{5});
}

} // namespace data_loss_test
