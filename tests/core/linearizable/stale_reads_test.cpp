// Which replica serves stale reads, when, and with which results.

#define CAF_SUITE core.stale_reads

#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/core/linearizable/stale_reads.hpp"
#include "covey/tests/core/epochs.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace stale_reads_test {

using namespace covey::core;

namespace {

struct fixture : test::executor_fixture {
  operation_result read(const std::string& key, read_horizon horizon = {},
                        uint16_t slot = batch_item::no_slot) {
    auto x = batch_of(command_list{command_mode::pipeline, {}, {{"GET", key}}});
    x.writes = false;
    x.items.front().slot = slot;
    auto results = follower.run(stored, x, context, horizon);
    byte_reader in{results};
    return read_result(in);
  }
  std::string value_of(const std::string& key) {
    return encode(decode_reply(read(key).bytes).value().items.at(0));
  }

  stale_executor follower{options};
};

/// A log of `size` entries, of which those from `first_of_term` on have term 2.
void fill_log(raft::group_state& group, uint64_t size, uint64_t first_of_term) {
  group.term = 2;
  for (uint64_t i = 1; i <= size; ++i)
    group.entries.append({i, i < first_of_term ? 1U : 2U, {}, {}});
}

} // namespace

CAF_TEST(reads stay local unless a strong read is local anyway) {
  // Members 0 to 2 are in one data centre, and member 3 is in another.
  cluster_view view{std::make_shared<const epoch>(test::make_epoch())};
  keyspace ks;
  auto choose = [&](member_index self, member_index leader, int avoided = -1) {
    auto replica = nearby_replica(view, ks, {0, 1, 3}, leader, self,
                                  [avoided](member_index m) {
                                    return m != avoided;
                                  });
    return replica ? int{*replica} : -1;
  };
  ks.stale_reads_ms = automatic_stale_reads;
  CAF_CHECK_EQUAL(choose(1, 0), -1);
  CAF_CHECK_EQUAL(choose(1, 3), 1);
  CAF_CHECK_EQUAL(choose(3, 0), 3);
  CAF_CHECK_EQUAL(choose(3, 3), 3);
  CAF_CHECK_EQUAL(choose(3, 0, 3), -1);
  ks.stale_reads_ms = 5000;
  CAF_CHECK_EQUAL(choose(1, 0), 1);
  CAF_CHECK_EQUAL(choose(2, 0, 0), 1);
}

CAF_TEST(
  a replica that always lags is as recent as the commit that it reached) {
  raft::group_state group;
  fill_log(group, 10, 1);
  replica_freshness x;
  x.note_commit(2, 4, 100);
  x.note_commit(2, 8, 200);
  group.applied = 3;
  x.note_applied(group);
  CAF_CHECK(!x.current_ms());
  group.applied = 5;
  x.note_applied(group);
  CAF_CHECK(x.current_ms() == 100U);
  x.renew(300);
  x.note_applied(group);
  CAF_CHECK(x.current_ms() == 100U);
  group.applied = 8;
  x.note_applied(group);
  CAF_CHECK(x.current_ms() == 300U);
  x.renew(0);
  x.note_applied(group);
  CAF_CHECK(x.current_ms() == 300U);
}

CAF_TEST(the commit of a new leader counts only with its first entry) {
  raft::group_state group;
  fill_log(group, 10, 10);
  replica_freshness x;
  group.applied = 4;
  x.note_commit(2, 4, 100);
  x.note_applied(group);
  CAF_CHECK(!x.current_ms());
  group.applied = 10;
  x.note_applied(group);
  CAF_CHECK(x.current_ms() == 100U);
}

CAF_TEST(contacts do not count just after a pause) {
  contact_clock clock;
  CAF_CHECK(!clock.now_ms());
  clock.tick(1000, 600);
  CAF_CHECK(clock.now_ms() == 1000U);
  for (uint64_t ms = 9000; ms < 10'200; ms += 50) {
    clock.tick(ms, 600);
    CAF_CHECK(!clock.now_ms());
  }
  clock.tick(10'200, 600);
  CAF_CHECK(clock.now_ms() == 10'200U);
}

CAF_TEST_FIXTURE_SCOPE(stale_execution, fixture)

CAF_TEST(a stale read sees committed rows and hides expired keys) {
  call({"SET", "key", "old", "PX", "100"});
  commit();
  call({"SET", "key", "new"});
  CAF_CHECK_EQUAL(value_of("key"), encode(reply::bulk("old")));
  auto before = stored.rows;
  context.now_ms += 200;
  CAF_CHECK_EQUAL(value_of("key"), encode(reply{}));
  CAF_CHECK(stored.rows == before);
}

CAF_TEST(a key outside the range is left to the leader) {
  auto slot = slot_of("key", false);
  context.split = {true, {0, slot}};
  context.initial_range.end = slot;
  CAF_CHECK(read("key", {}, slot).status == operation_status::deferred);
  context.initial_range.end = context.split.range.end = slot_count;
  CAF_CHECK(read("key", {}, slot).status == operation_status::ok);
}

CAF_TEST(an intent that outlasts the limit leaves reads to the leader) {
  context.split = {true, {0, slot_count}};
  auto is_served = [this](uint64_t now_ms) {
    return read("key", {now_ms, now_ms - 5000}).status == operation_status::ok;
  };
  auto intent = [](const char* id) {
    return std::string{row_key::intents} + id;
  };
  CAF_CHECK(is_served(10'000));
  stored.rows[intent("1")] = "";
  CAF_CHECK(is_served(14'000));
  CAF_CHECK(!is_served(16'000));
  stored.rows.erase(intent("1"));
  stored.rows[intent("2")] = "";
  CAF_CHECK(is_served(17'000));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace stale_reads_test
