// Cache keyspaces in epochs: their owners, and the lease that fences them.

#define CAF_SUITE core.cache_ownership

#include "covey/core/cache/epoch_lease.hpp"
#include "covey/core/cache/owner_watch.hpp"
#include "covey/core/cache/slot_ownership.hpp"
#include "covey/core/cluster/rebalancing/move_plan.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"

#include <caf/test/unit_test.hpp>

namespace cache_ownership_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

constexpr uint64_t wait_end_us = 77;

epoch cluster_with_cache(size_t size) {
  epoch result;
  result.id = {1, 1};
  result.cluster = "test";
  for (size_t i = 0; i < size; ++i)
    result.members.push_back(make_member("n" + std::to_string(i + 1)));
  result.keyspaces.push_back(make_keyspace("cache", 1));
  result.keyspaces.back().policy = conflict_policy::cache;
  return result;
}

cluster_view view_of(const epoch& x) {
  return cluster_view{std::make_shared<const epoch>(x)};
}

slot_ownership ownership(const epoch& x, const slot_ownership* before) {
  return {view_of(x).caches().front(), before, {x.id.number, wait_end_us}};
}

/// The slots whose items are dropped, and those that wait for a former owner.
std::pair<uint32_t, uint32_t> dropped_and_waiting(const slot_ownership& x) {
  std::pair<uint32_t, uint32_t> result;
  for (uint32_t i = 0; i < slot_count; ++i) {
    const auto& slot = x.at(static_cast<uint16_t>(i));
    result.first += slot.first_era > 0 ? 1 : 0;
    result.second += slot.ready_us == wait_end_us ? 1 : 0;
  }
  return result;
}

} // namespace

CAF_TEST(only slots that may have had another owner are dropped and wait) {
  auto first = cluster_with_cache(4);
  auto known = ownership(first, nullptr);
  CAF_CHECK_EQUAL(dropped_and_waiting(known), std::pair(0U, 0U));

  auto other_keyspace = after(first, add_keyspace{make_keyspace("stored", 2)});
  auto leaving = after(other_keyspace, leave_member{id_of(first, "n4")});
  auto moved = view_of(first).caches().front().homes().slots_of(3);
  CAF_CHECK_EQUAL(dropped_and_waiting(ownership(other_keyspace, &known)),
                  std::pair(0U, 0U));
  for (const auto& x : {leaving, after(leaving, finish(leaving))})
    CAF_CHECK_EQUAL(dropped_and_waiting(ownership(x, &known)),
                    std::pair(moved, moved));

  auto cancelled = after(leaving, cancel_change{id_of(first, "n4")});
  CAF_CHECK_EQUAL(dropped_and_waiting(ownership(cancelled, &known)),
                  std::pair(slot_count, slot_count));
  CAF_CHECK_EQUAL(dropped_and_waiting(ownership(leaving, nullptr)).second,
                  slot_count);
  auto emptied = after(first, empty_keyspace{"cache", 5});
  CAF_CHECK_EQUAL(dropped_and_waiting(ownership(emptied, &known)),
                  std::pair(slot_count, 0U));
}

CAF_TEST(a cache that clients shard is emptied only by a change of sharding) {
  auto with_sharding = [](const epoch& x, cache_sharding who) {
    alter_keyspace change;
    change.name = "cache";
    change.sharding = who;
    return after(x, change);
  };
  auto first = cluster_with_cache(4);
  first.members[1].is_cache_suspended = true;
  auto known = ownership(first, nullptr);
  auto local = with_sharding(first, cache_sharding::client);
  CAF_CHECK(!local.members[1].is_cache_suspended);
  CAF_CHECK_EQUAL(dropped_and_waiting(ownership(local, &known)).first,
                  slot_count);

  auto started = ownership(local, nullptr);
  auto leaving = after(local, leave_member{id_of(first, "n4")});
  CAF_CHECK_EQUAL(dropped_and_waiting(ownership(leaving, &started)).first, 0U);
  auto shared = with_sharding(local, cache_sharding::cluster);
  // The node may miss the epoch in between.
  for (const auto& x : {shared, with_sharding(shared, cache_sharding::client)})
    CAF_CHECK_EQUAL(dropped_and_waiting(ownership(x, &started)).first,
                    slot_count);
}

CAF_TEST(a slot is released early only by its one known previous owner) {
  auto first = cluster_with_cache(2);
  auto known = ownership(first, nullptr);
  uint16_t slot = 0;
  while (known.at(slot).owner != 1)
    ++slot;
  auto leaving = after(first, leave_member{id_of(first, "n2")});
  auto moved = ownership(leaving, &known);
  CAF_CHECK_EQUAL(moved.at(slot).previous, 1);
  CAF_CHECK(!moved.at(slot).is_released(wait_end_us - 1, first.id.number));
  CAF_CHECK(moved.at(slot).is_released(0, leaving.id.number));
  CAF_CHECK(moved.at(slot).is_released(wait_end_us, 0));
  auto back = after(leaving, cancel_change{id_of(first, "n2")});
  for (const auto* before : {&known, &moved})
    CAF_CHECK(!ownership(back, before).at(slot).is_released(0, back.id.number));
}

CAF_TEST(a cache does not keep a data centre in the cluster) {
  auto x = cluster_with_cache(2);
  x.members.back().data_centre = "far";
  x.keyspaces.front().replication = {0, {{"far", 1}}};
  x = after(x, add_keyspace{make_keyspace("stored", 1)});
  leave_member leave{id_of(x, "n2")};
  CAF_CHECK(!why(x, leave).empty());
  alter_keyspace everywhere;
  everywhere.name = "cache";
  everywhere.replication = parse_replication("1");
  for (const auto& next :
       {after(x, everywhere), after(x, empty_keyspace{"cache", 1, true})}) {
    CAF_CHECK_EQUAL(next.keyspaces.front().placements, 1U);
    CAF_CHECK_EQUAL(why(next, leave), "");
  }
}

CAF_TEST(a cache moves no data and shares no group with a stored keyspace) {
  auto x = cluster_with_cache(3);
  auto removing = after(x, remove_member{id_of(x, "n3")});
  CAF_CHECK(moves_of(view_of(removing)).awaited.empty());
  CAF_CHECK_EQUAL(slot_of_each_owner(view_of(removing).caches().front()).size(),
                  2U);
  x = after(x, add_keyspace{make_keyspace("single", 1)});
  alter_keyspace more;
  more.name = "single";
  more.replication = parse_replication("2");
  auto altered = target_of(after(x, more));
  CAF_CHECK_EQUAL(altered.keyspaces.front().replication.total, 1U);
  x = after(x, empty_keyspace{"cache", 1, true});
  CAF_CHECK(
    contains(why(x, add_keyspace{make_keyspace("cache", 1)}), "another name"));
}

CAF_TEST(an epoch keeps the size and the placements of a cache) {
  auto x = cluster_with_cache(2);
  x.keyspaces.front().cache_mb = 5;
  x = after(x, set_weight{id_of(x, "n1"), 2});
  auto decoded = decode_epoch(encode(x)).value_or(cluster_with_cache(1));
  CAF_CHECK_EQUAL(decoded.keyspaces.front().cache_mb, 5U);
  CAF_CHECK_EQUAL(decoded.keyspaces.front().placements, 1U);
}

CAF_TEST(a lease needs a voter of every majority and counts from the question) {
  for (size_t size = 1; size <= 7; ++size) {
    auto x = cluster_with_cache(size);
    auto majority = size / 2 + 1;
    epoch_lease lease;
    lease.confirm(x, uuid{9, 9}, 500);
    for (size_t i = 0; i <= size - majority; ++i) {
      CAF_CHECK_EQUAL(lease.end_us(), 0U);
      lease.confirm(x, x.members[i].id, 100 + i);
      lease.confirm(x, x.members[i].id, 100 + i);
    }
    CAF_CHECK_EQUAL(lease.end_us(), 100 + lease_duration_us(x));
    CAF_CHECK_GREATER(lease_wait_us(x), lease_duration_us(x));
  }
}

CAF_TEST(a slow owner is suspended by a peer until it recovers) {
  auto current = cluster_with_cache(3);
  auto is_sick = true;
  auto proposal_of = [&](member_index self) {
    owner_watch watch{self};
    watch.advance(current, 1'000'000, true);
    auto health_of = [](member_index) {
      return health::up;
    };
    auto is_slow = [&](member_index m) {
      return is_sick && m == 2;
    };
    return watch.decide(current, {health_of, true, false, true, is_slow});
  };
  CAF_CHECK(!proposal_of(2));
  auto suspension = proposal_of(0).value();
  CAF_CHECK(suspension.members == std::vector<member_index>{2});
  current.members[2].is_cache_suspended = true;
  CAF_CHECK(!proposal_of(0) && !proposal_of(2));
  is_sick = false;
  CAF_CHECK(proposal_of(2));
}

} // namespace cache_ownership_test
