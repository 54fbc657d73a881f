// A leader keeps its partition within the size limit by evicting idle keys.

#define CAF_SUITE core.eviction

#include "covey/tests/core/cluster/changes/keyspace_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace eviction_test {

using namespace covey::core;

namespace {

constexpr uint64_t limit = 50'000;

uint64_t data_bytes(const test::executor_fixture& x) {
  uint64_t result = 0;
  for (const auto& [key, value] : x.stored.rows)
    result += key.front() == 'd' ? key.size() + value.size() : 0;
  return result;
}

uint64_t counted_bytes(test::executor_fixture& x) {
  return data_size{x.stored}.bytes();
}

struct fixture : test::executor_fixture {
  fixture() {
    add_key_commands();
    context.eviction = {eviction_policy::allkeys_lru, limit, 4096};
    finish_chores();
  }

  /// The leader has no time for optional chores.
  reply step(line command) {
    auto result = call(std::move(command));
    do {
      leader->do_chores(context, 0);
      commit();
    } while (leader->owes_chores());
    return result;
  }
  void write(const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i)
      step({"set", prefix + std::to_string(i), std::string(100, 'x')});
  }
  int read(const std::string& prefix, int count) {
    int found = 0;
    for (int i = 0; i < count; ++i)
      found += call({"get", prefix + std::to_string(i)}).text.empty() ? 0 : 1;
    return found;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(eviction_tests, fixture)

CAF_TEST(the size is exact and within the limit under any commands) {
  std::mt19937 random{1};
  context.may_split_strings = true;
  for (int i = 0; i < 2000; ++i) {
    auto key = std::to_string(random() % 300);
    std::string value(random() % 1000, 'v');
    std::vector<line> commands{{"set", "s" + key, value},
                               {"set", "s" + key, value, "px", "300"},
                               {"append", "long", value},
                               {"hset", "h" + key.substr(0, 1), key, value},
                               {"rpush", "l" + key.substr(0, 1), value},
                               {"zadd", "z", key, value},
                               {"rename", "s" + key, "h1"},
                               {"mset", "a", value, "a", key},
                               {"del", "l" + key}};
    step(i == 1500 ? line{"flushdb"} : commands[random() % commands.size()]);
    ++context.now_ms;
    if (i % 400 == 0) {
      elect();
      finish_chores();
    }
    CAF_REQUIRE_EQUAL(counted_bytes(*this), data_bytes(*this));
    CAF_REQUIRE_LESS_OR_EQUAL(data_bytes(*this), limit);
  }
  CAF_CHECK_GREATER(leader->take_evictions(), 0U);
}

CAF_TEST(reads protect a key and write nothing) {
  write("used", 20);
  write("unused", 20);
  for (int i = 0; i < 30; ++i) {
    write(std::to_string(i) + ":", 50);
    CAF_REQUIRE_EQUAL(read("used", 20), 20);
  }
  CAF_CHECK_EQUAL(read("unused", 20), 0);
  commit();
  auto get
    = batch_of(command_list{command_mode::pipeline, {}, {{"get", "used1"}}});
  get.writes = false;
  run_batch(get);
  leader->do_chores(context, 0);
  CAF_CHECK_EQUAL(commit(), "");
}

CAF_TEST(by frequency a burst of new keys displaces no popular one) {
  for (auto policy :
       {eviction_policy::allkeys_lfu, eviction_policy::allkeys_lru}) {
    context.eviction.policy = policy;
    write("earlier", 400);
    write("popular", 20);
    for (int i = 0; i < 10; ++i)
      read("popular", 20);
    write("burst", 1200);
    CAF_CHECK_EQUAL(read("popular", 20),
                    context.eviction.is_by_frequency() ? 20 : 0);
  }
}

CAF_TEST(the size is counted again after eviction was off) {
  write("a", 100);
  auto settings = std::exchange(context.eviction, {});
  write("b", 800);
  context.eviction = settings;
  for (int i = 0; i < 30; ++i) {
    leader->do_chores(context, 5);
    write("c", i);
    commit();
    elect();
  }
  finish_chores();
  CAF_CHECK_EQUAL(counted_bytes(*this), data_bytes(*this));
  CAF_CHECK(data_bytes(*this) <= limit && data_bytes(*this) > limit - 200);
}

CAF_TEST(garbage that a backup pins displaces no keys) {
  write("old", 500);
  run(pin_request{1});
  step({"flushdb"});
  write("new", 300);
  CAF_CHECK_EQUAL(read("new", 300), 300);
  write("more", 600);
  CAF_CHECK_LESS(step({"dbsize"}).number, 450);
  for (int i = 0; i < 50; ++i)
    step({"set", "large" + std::to_string(i), std::string(5000, 'x')});
  CAF_CHECK_LESS_OR_EQUAL(data_bytes(*this), 2 * limit);
  run(pin_request{1, snapshot_action::release});
  finish_chores();
  CAF_CHECK(data_bytes(*this) <= limit && data_bytes(*this) > limit - 6000);
}

CAF_TEST(a value that would displace all others is refused) {
  write("small", 100);
  call({"set", "large", std::string(limit, 'x')});
  finish_chores();
  CAF_CHECK_EQUAL(read("small", 100), 100);
  CAF_CHECK_EQUAL(call({"dbsize"}).number, 100);
}

CAF_TEST(a locked key is not evicted and a split keeps the sizes exact) {
  test::keyspace_fixture x;
  alter_keyspace change;
  change.name = "default";
  change.max_mb = 1;
  change.eviction = eviction_policy::allkeys_lru;
  x.decide(change);
  auto fill = [&x](const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i)
      x.call({"set", prefix + std::to_string(i), std::string(10'000, 'x')});
    for (auto id : group_ids(x.ks()))
      x.do_chores(id);
  };
  fill("first", 150);
  x.split_at(slot_count / 2);
  CAF_REQUIRE(&x.owner_of("a") != &x.owner_of("b"));
  x.transact({{}, {test::put_step("a", "1"), test::put_step("b", "1")}});
  auto pending = x.begin(
    transaction{{}, {test::add_step("a", 1), test::add_step("b", 1)}});
  x.run_steps(1);
  fill("second", 400);
  auto has = [&x](const std::string& key) {
    return x.owner_of(key).stored.rows.count(
      row_key::head(0, slot_of(key, true), key));
  };
  CAF_CHECK_EQUAL(has("a") + has("b"), 1U);
  CAF_CHECK(x.result_of(pending).status == operation_status::ok);
  for (auto& [id, side] : x.sides) {
    CAF_CHECK_EQUAL(counted_bytes(side), data_bytes(side));
    CAF_CHECK(data_bytes(side) > 490'000 && data_bytes(side) < 1 << 19);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace eviction_test
