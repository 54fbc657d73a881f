// Several members join or leave as one change.

#define CAF_SUITE core.member_batch

#include "covey/core/cluster/changes/change_moves.hpp"
#include "covey/core/cluster/changes/join_gatherer.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"

#include <caf/test/unit_test.hpp>

#include <memory>
#include <set>

namespace member_batch_test {

using namespace covey::core;
using namespace covey::core::test;
using verb = change_members::verb;

namespace {

member numbered(size_t i) {
  return make_member("n" + std::to_string(1000 + i));
}

std::vector<uuid> ids(size_t first, size_t end) {
  std::vector<uuid> result;
  for (auto i = first; i < end; ++i)
    result.push_back(numbered(i).id);
  return result;
}

epoch cluster_of(size_t n, uint32_t replicas = 3) {
  epoch result;
  result.id = {1, 1};
  result.cluster = "test";
  for (size_t i = 0; i < n; ++i)
    result.members.push_back(numbered(i));
  result.keyspaces.push_back(make_keyspace("k", replicas));
  return result;
}

add_member waiting(const member& who) {
  return {who, {}, newest_epoch_format, true};
}

epoch admit(epoch x, size_t n) {
  for (size_t i = 0; i < n; ++i)
    x = after(x, waiting(numbered(x.members.size())));
  return x;
}

epoch doubling(size_t n, uint32_t replicas = 3) {
  return after(admit(cluster_of(n, replicas), n), start_joins{ids(n, 2 * n)});
}

epoch halving() {
  auto x = cluster_of(12);
  return after(x, change_members{verb::leave, ids(6, 12)});
}

cluster_view view_of(const epoch& x) {
  return cluster_view{std::make_shared<const epoch>(x)};
}

bool restarted(const epoch& x, size_t entries) {
  return end_of_batch(x) == entries && x.changes.front().since == x.id;
}

/// A gatherer with a window of 1 s, which is asked every 100 ms.
struct gathering {
  explicit gathering(const epoch& x) {
    joins.adopt(x, now_ms);
  }
  /// The size of the first batch within `ms`, or 0.
  size_t run(uint64_t ms) {
    auto is_up = [this](member_index m) {
      return down.count(m) == 0;
    };
    for (auto end = now_ms + ms; now_ms < end; now_ms += 100)
      if (auto batch = joins.due(is_up, now_ms))
        return batch->ids.size();
    return 0;
  }
  join_gatherer joins{1000};
  uint64_t now_ms = 0;
  std::set<member_index> down;
};

} // namespace

CAF_TEST(doubling moves half of the replicas and only to new members) {
  auto x = doubling(100);
  CAF_CHECK_EQUAL(count_changes(x), 1u);
  CAF_CHECK_EQUAL(moves_of(view_of(x)).awaited.size(), 100u);
  uint32_t moved = 0;
  for (const auto& [way, size] : moves_of_change(x, numbered(150).id)) {
    CAF_REQUIRE(way.first && *way.first < 100 && way.second >= 100);
    moved += size.slots;
  }
  CAF_CHECK(moved > slot_count * 3 * 0.48 && moved < slot_count * 3 * 0.52);
  x = after(x, finish(x));
  CAF_CHECK(std::all_of(x.members.begin(), x.members.end(), votes));
}

CAF_TEST(a waiting member has no slots and goes without a change) {
  auto x = admit(cluster_of(3), 1);
  CAF_CHECK(!view_of(x).keyspaces()[0].slots->moves());
  auto id = numbered(3).id;
  for (const auto& change :
       std::vector<epoch_change>{cancel_change{id}, remove_member{id},
                                 replace_member{id, numbered(4)}}) {
    auto y = after(x, change);
    CAF_CHECK(y.changes.empty() && state_of(y, 3) == member_state::removed);
    CAF_CHECK_EQUAL(waiting_members(y).size(), y.members.size() - 4);
  }
}

CAF_TEST(a batch restarts without a joining member that died) {
  auto x = doubling(6);
  auto dead = numbered(8).id;
  for (const auto& change :
       std::vector<epoch_change>{cancel_change{dead}, remove_member{dead}}) {
    auto y = after(x, change);
    CAF_CHECK(restarted(y, 5) && state_of(y, 8) == member_state::removed);
    CAF_CHECK(contains(why(y, finish(x)), "different change"));
  }
  CAF_CHECK(restarted(after(x, replace_member{dead, numbered(12)}), 6));
  auto none = after(x, change_members{verb::cancel, ids(6, 12)});
  CAF_CHECK(none.changes.empty());
}

CAF_TEST(a batch continues when a leaving member dies and is removed) {
  auto x = halving();
  auto y = after(x, remove_member{numbered(8).id});
  CAF_CHECK_EQUAL(end_of_batch(y), 6u);
  auto moves = moves_of(view_of(y));
  CAF_CHECK(moves.removed == std::set<member_index>{8});
  CAF_CHECK_EQUAL(moves.awaited.size(), 11u);
  CAF_CHECK(after(y, finish(x)).changes.empty());
}

CAF_TEST(a batch yields as a whole to the removal of a member it waits for) {
  auto x = after(halving(), remove_member{numbered(0).id});
  x = after(x, make_way{x.changes[0].member, x.changes[0].since});
  CAF_CHECK(restarted(x, 1));
  CAF_CHECK(restarted(after(x, finish(x)), 6));
}

CAF_TEST(a batch that leaves too few members is refused as a whole) {
  auto x = cluster_of(5);
  CAF_CHECK(
    contains(why(x, change_members{verb::leave, ids(2, 5)}), "exceeds"));
}

CAF_TEST(a batch never overflows a preference list) {
  auto x = doubling(16, 12);
  CAF_CHECK(!x.changes.empty() && !waiting_members(x).empty());
  const auto slots = view_of(x).keyspaces()[0].slots;
  CAF_CHECK(most_homes(*slots->before, *slots->after) <= ring::max_homes);
  x = cluster_of(32, 12);
  CAF_CHECK(contains(why(x, change_members{verb::leave, ids(16, 32)}),
                     "too many replicas"));
  x = cluster_of(16, 16);
  CAF_CHECK(contains(why(x, waiting(numbered(16))), "too many replicas"));
}

CAF_TEST(joining members of a batch are learners of partitions) {
  auto view = view_of(doubling(3));
  auto ks = view.keyspaces()[0];
  ks.partitions = 64;
  size_t most_learners = 0;
  for (uint32_t i = 0; i < ks.partitions; ++i) {
    auto members = partition_placement{view}.members(ks, i);
    std::sort(members.voters.begin(), members.voters.end());
    CAF_CHECK(members.voters == (std::vector<member_index>{0, 1, 2}));
    most_learners = std::max(most_learners, members.learners.size());
  }
  CAF_CHECK_EQUAL(most_learners, 3u);
}

CAF_TEST(an epoch keeps its batches) {
  auto plain = cluster_of(12);
  for (const auto& x : {admit(plain, 1), halving(), after(plain, hold_joins{})})
    CAF_CHECK_EQUAL(epoch_hash(decode_epoch(encode(x)).value()), epoch_hash(x));
}

CAF_TEST(a batch cannot be encoded as a queue of changes) {
  auto bytes = encode(halving());
  constexpr size_t entry_bytes = 1 + 16 + 16 + 4 + 16;
  auto& kind = bytes[bytes.size() - entry_bytes];
  CAF_CHECK_EQUAL(static_cast<uint8_t>(kind), 128 + 2);
  kind = 2;
  CAF_CHECK(!decode_epoch(bytes));
}

CAF_TEST(a delta does not grow with the cluster and fits only its base) {
  auto base = cluster_of(1000);
  auto next = after(admit(base, 1), leave_member{numbered(7).id});
  auto delta = encode_delta(base, next);
  CAF_CHECK_LESS(delta.size(), 400u);
  CAF_CHECK(expand_delta(base, delta) == encode(next));
  CAF_CHECK(expand_delta(base, encode(next)) == encode(next));
  CAF_CHECK(!decode_epoch(delta));
  for (size_t n = 1; n < delta.size(); ++n)
    CAF_REQUIRE(!expand_delta(base, delta.substr(0, n)));
  base.members[500].weight = 2;
  CAF_CHECK(!expand_delta(base, delta));
}

CAF_TEST(remaining voters adopt first unless they are a majority) {
  auto x = halving();
  auto y = after(x, finish(x));
  CAF_CHECK_EQUAL(must_adopt_first(x, y, 11).size(), 6u);
  CAF_CHECK(must_adopt_first(x, y, 0).empty());
  x = after(x, cancel_change{numbered(6).id});
  CAF_CHECK(must_adopt_first(x, after(x, finish(x)), 11).empty());
}

CAF_TEST(joins start one window after the last new member is up) {
  auto x = admit(cluster_of(3), 1);
  gathering g{x};
  CAF_CHECK_EQUAL(g.run(900), 0u);
  g.down = {4};
  g.joins.adopt(admit(x, 1), g.now_ms);
  CAF_CHECK_EQUAL(g.run(5000), 0u);
  g.down.clear();
  CAF_CHECK_EQUAL(g.run(1000), 0u);
  CAF_CHECK_EQUAL(g.run(100), 2u);
}

CAF_TEST(a new member that stays down delays the others for a limited time) {
  gathering g{admit(cluster_of(3), 3)};
  g.down = {4};
  CAF_CHECK_EQUAL(g.run(10'000), 0u);
  CAF_CHECK_EQUAL(g.run(100), 2u);
}

CAF_TEST(joins do not start while they are held or another change runs) {
  auto x = admit(cluster_of(4), 2);
  auto held = after(x, hold_joins{true});
  for (const auto& y : {held, after(x, leave_member{numbered(0).id})})
    CAF_CHECK(contains(why(y, start_joins{ids(4, 6)}), "held"));
  CAF_CHECK_EQUAL(gathering{held}.run(60'000), 0u);
  CAF_CHECK_EQUAL(gathering{after(held, hold_joins{false})}.run(1100), 2u);
}

} // namespace member_batch_test
