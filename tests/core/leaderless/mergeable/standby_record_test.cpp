// A follower's records replace a key, in whatever order replicas get them.

#define CAF_SUITE core.standby_record

#include "covey/core/leaderless/mergeable/standby_record.hpp"
#include "covey/tests/core/leaderless/mergeable/mergeable_replica.hpp"

#include <caf/test/unit_test.hpp>

namespace standby_record_test {

using namespace covey::core;
using covey::test::mergeable_replica;
using covey::test::mergeable_world;

namespace {

record with_value(std::string_view value, dot id, uint64_t stamp) {
  record result;
  auto& x = result.siblings.emplace_back();
  x.id = id;
  x.stamp = stamp;
  x.value = value;
  result.seen.advance(id);
  return result;
}

std::string live_values(const record& x) {
  std::string result;
  for (const auto& s : x.siblings)
    result += s.tombstone ? "" : s.value;
  return result;
}

} // namespace

CAF_TEST(a replica that has missed a point still replaces that point) {
  for (auto policy : {conflict_policy::siblings, conflict_policy::lww}) {
    auto first = standby_record(with_value("a", {7, 2}, 900), 10);
    auto deletion = standby_record({}, 11);
    // The primary has returned to an earlier version.
    auto last = standby_record(with_value("b", {7, 1}, 800), 12);
    CAF_CHECK_EQUAL(live_values(merge(first, deletion, policy)), "");
    CAF_CHECK_EQUAL(live_values(merge(last, first, policy)), "b");
    CAF_CHECK_EQUAL(live_values(merge(deletion, last, policy)), "b");
    CAF_CHECK(!replace_in_standby(last, first, policy, 0));
  }
}

CAF_TEST(a record replaces values that no follower has written) {
  for (auto policy : {conflict_policy::siblings, conflict_policy::lww}) {
    auto stored = with_value("old", {3, 5}, 1'000'000);
    auto incoming = standby_record(with_value("new", {7, 1}, 800), 10);
    CAF_REQUIRE(is_replacement(incoming, stored, 0));
    auto after = replace_in_standby(stored, incoming, policy, 0).value();
    CAF_CHECK_EQUAL(live_values(merge(stored, after, policy)), "new");
    CAF_CHECK(!is_replacement(incoming, after, after.highest_stamp()));
    CAF_CHECK(!is_replacement(stored, after, 0));
  }
}

CAF_TEST(a mergeable key keeps its totals and expires on time) {
  mergeable_world world;
  mergeable_replica a{world, 1};
  mergeable_replica b{world, 2};
  mergeable_replica standby{world, 3};
  a.run("incrby 5");
  b.run("incrby 2");
  a.receive(b);
  a.run("expire 10");
  auto incoming = standby_record(a.record(), world.now_us / 1000);
  standby.store(incoming);
  CAF_CHECK_EQUAL(standby.state().expires_at_ms, a.state().expires_at_ms);
  CAF_CHECK_EQUAL(standby.run("incrby 1"), "8");
  world.pass_s(20);
  standby.store(
    replace_in_standby({}, incoming, conflict_policy::mergeable, world.now_us)
      .value());
  CAF_CHECK_EQUAL(standby.show(), "");
  standby.store(standby_record(a.record(), world.now_us / 1000));
  CAF_CHECK_EQUAL(standby.show(), "");
}

} // namespace standby_record_test
