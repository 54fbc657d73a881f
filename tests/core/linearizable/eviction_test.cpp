// Leaders keep a keyspace within its size quota by evicting idle keys.

#define CAF_SUITE core.eviction

#include "covey/core/usage/room_plan.hpp"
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
    context.eviction
      = {eviction_policy::allkeys_lru, limit, 4096, limits_alone(limit)};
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

/// A keyspace of 1 MB. The keys of each of these hash tags are in one quarter
/// of the slots.
struct shared_quota : test::keyspace_fixture {
  static constexpr uint64_t quota = 1 << 20;
  static constexpr std::array tags{"{b}", "{c}", "{d}", "{a}"};

  explicit shared_quota(eviction_policy policy) {
    alter_keyspace change;
    change.name = "default";
    change.max_mb = 1;
    change.eviction = policy;
    decide(change);
    report();
  }
  void split_in_four() {
    for (auto slot : {slot_count / 2, slot_count / 4, slot_count / 4 * 3})
      split_at(slot);
    report();
  }
  /// One second passes, and the leaders learn the sizes from before it.
  void report() {
    plan = room_plan{ks(), total};
    total = {};
    total.layout = layout_version(ks());
    pass(1000);
    for (const auto& range : partition_ranges(ks())) {
      auto& side = sides.at(range.id);
      side.context.eviction.limits = plan.limits_of(ks(), range.id);
      side.finish_chores();
      evictions += side.leader->take_evictions();
      total.claims[range.id] = side.leader->claim_room().value();
    }
  }
  void wait(int seconds) {
    for (int i = 0; i < seconds; ++i)
      report();
  }
  /// False if the quota has refused the command.
  bool write(const line& x) {
    auto status = run_line(x).status;
    CAF_REQUIRE(status == operation_status::ok
                || status == operation_status::over_quota);
    owner_of(x[1]).finish_chores();
    return status == operation_status::ok;
  }
  /// Writes new keys of about 1 KB with a TTL, and returns how many were
  /// refused.
  int cache(const std::string& tag, int count) {
    int refused = 0;
    for (int i = 0; i < count; ++i)
      refused
        += write({"set", tag + std::to_string(++cached), value, "ex", "9000"})
             ? 0
             : 1;
    return refused;
  }
  bool has(const std::string& key) {
    return call({"exists", key}).number == 1;
  }
  uint64_t bytes() {
    uint64_t result = 0;
    for (const auto& range : partition_ranges(ks()))
      result += data_bytes(sides.at(range.id));
    return result;
  }
  bool is_at_quota() {
    return bytes() <= quota && bytes() > quota / 100 * 98;
  }

  const std::string value = std::string(1000, 'x');
  data_count total;
  room_plan plan;
  uint64_t evictions = 0;
  int cached = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(eviction_tests, fixture)

CAF_TEST(the size is exact and within the limit under any commands) {
  std::mt19937 random{1};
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

CAF_TEST(a write is refused if only fresh keys could make room) {
  context.eviction.policy = eviction_policy::volatile_lru;
  while (data_bytes(*this) < limit - 1000)
    step({"rpush", "queue", std::string(100, 'x')});
  auto take = [this](int i) {
    return step({"set", "lock" + std::to_string(i), "1", "nx", "ex", "600"});
  };
  int granted = 0;
  while (granted < 100 && !take(granted).is_error())
    ++granted;
  CAF_CHECK(granted > 5 && granted < 100);
  CAF_CHECK(take(granted).text.find("quota") != std::string::npos);
  CAF_CHECK_EQUAL(read("lock", granted), granted);
  now_us += 41'000'000;
  finish_chores();
  CAF_CHECK_LESS_OR_EQUAL(data_bytes(*this), limit);
  CAF_CHECK_EQUAL(take(granted).text, "OK");
}

CAF_TEST(a collection that outgrows the quota is refused and kept) {
  int pushed = 0;
  while (pushed < 1000
         && !step({"rpush", "queue", std::string(100, 'x')}).is_error())
    ++pushed;
  CAF_CHECK_LESS(pushed, 1000);
  CAF_CHECK_EQUAL(call({"llen", "queue"}).number, pushed);
}

CAF_TEST(one partition may fill the quota and gives it up to the others) {
  shared_quota x{eviction_policy::allkeys_lru};
  x.split_in_four();
  for (int i = 0; i < 9; ++i) {
    CAF_CHECK_EQUAL(x.cache(x.tags[0], 100), 0);
    x.report();
  }
  x.wait(70);
  CAF_CHECK_EQUAL(x.evictions, 0U);
  for (int i = 0; i < 10; ++i) {
    for (const auto* tag : x.tags)
      CAF_CHECK_EQUAL(x.cache(tag, 50), 0);
    x.report();
  }
  x.wait(3);
  CAF_CHECK(x.is_at_quota());
  CAF_CHECK(!x.plan.is_full());
  for (const auto* tag : x.tags)
    CAF_CHECK_GREATER(data_bytes(x.owner_of(tag)), x.quota / 5);
}

CAF_TEST(a growing partition takes no idle key from a small one) {
  shared_quota x{eviction_policy::volatile_lru};
  x.split_in_four();
  x.cache(x.tags[1], 100);
  auto small_bytes = data_bytes(x.owner_of(x.tags[1]));
  x.wait(70);
  for (int i = 0; i < 20; ++i) {
    CAF_CHECK_EQUAL(x.cache(x.tags[0], 100), 0);
    x.report();
  }
  x.wait(3);
  CAF_CHECK(x.is_at_quota());
  CAF_CHECK_EQUAL(data_bytes(x.owner_of(x.tags[1])), small_bytes);
}

CAF_TEST(a large key in use survives splits and writes to all partitions) {
  shared_quota x{eviction_policy::allkeys_lru};
  for (int i = 0; i < 600; ++i)
    x.write({"hset", "{b}", std::to_string(i), x.value});
  x.split_in_four();
  for (int i = 0; i < 150; ++i) {
    CAF_REQUIRE(x.has("{b}"));
    for (const auto* tag : x.tags)
      CAF_CHECK_EQUAL(x.cache(tag, 5), 0);
    x.report();
    CAF_CHECK_LESS(x.bytes(), x.quota / 10 * 11);
  }
  for (int i = 0; i < 130; ++i) {
    for (const auto* tag : x.tags)
      x.cache(tag, 2);
    x.report();
  }
  CAF_CHECK(!x.has("{b}"));
}

CAF_TEST(a queue displaces cached keys but no locks and is then refused) {
  shared_quota x{eviction_policy::volatile_lru};
  x.split_in_four();
  x.write({"set", "{a}lock", "1", "ex", "9000"});
  x.cache(x.tags[1], 400);
  x.cache(x.tags[2], 400);
  x.wait(70);
  int pushed = 0;
  // The others end a little below their reserve, which makes room once more.
  for (int round = 0; round < 3; ++round) {
    while (pushed < 2000 && x.write({"rpush", "{b}", x.value}))
      if (++pushed % 20 == 0)
        x.report();
    x.wait(5);
  }
  CAF_CHECK(pushed > 950 && pushed < 1100);
  CAF_CHECK(x.has("{a}lock"));
  // Time does not make room.
  for (int i = 0; i < 100; ++i) {
    x.report();
    CAF_REQUIRE(x.plan.is_full());
    for (const auto* tag : x.tags)
      CAF_REQUIRE_EQUAL(x.cache(tag, 1), 1);
  }
  x.write({"del", "{b}"});
  x.wait(3);
  CAF_CHECK_EQUAL(x.cache(x.tags[1], 300), 0);
}

CAF_TEST(keys that are all in use are evicted and not refused) {
  shared_quota x{eviction_policy::allkeys_lru};
  x.split_in_four();
  for (int i = 0; i < 20; ++i) {
    for (int j = 0; j < 100; ++j) {
      auto key = std::to_string(i * 100 + j);
      CAF_REQUIRE(x.write({"set", key, x.value}));
      CAF_REQUIRE(x.has(key));
    }
    x.report();
  }
  x.wait(6);
  CAF_CHECK(x.is_at_quota());
}

CAF_TEST(the sizes from before a flush or a merge evict nothing) {
  shared_quota x{eviction_policy::allkeys_lru};
  x.split_in_four();
  for (const auto* tag : x.tags)
    x.cache(tag, 240);
  x.wait(30);
  for (const auto* tag : x.tags)
    x.run_on(partition_with_key(x.ks(), tag),
             command_list{command_mode::atomic, {}, {{"flushdb"}}});
  x.cache(x.tags[0], 700);
  x.cache(x.tags[1], 20);
  x.wait(5);
  x.merge(partition_with_key(x.ks(), x.tags[1]).id);
  x.wait(30);
  CAF_CHECK_EQUAL(x.evictions, 0U);
}

CAF_TEST(the sum from a collector of the last release limits each partition) {
  shared_quota x{eviction_policy::allkeys_lru};
  x.split_in_four();
  room_plan plan{x.ks(), {0, x.quota, 0, true}};
  CAF_CHECK_EQUAL(plan.limits_of(x.ks(), 0).idle_bytes, x.quota / 4);
}

CAF_TEST(the claims of leaders travel with the usage reports) {
  usage_list report(1);
  report[0].data.claims[7] = {3, 2, 1};
  auto claim = decode_usage(encode_usage(report)).value()[0].data.claims.at(7);
  CAF_CHECK(claim.bytes == 3 && claim.used_bytes == 2
            && claim.fixed_bytes == 1);
}

CAF_TEST(a locked key is not evicted and a split keeps the sizes exact) {
  shared_quota x{eviction_policy::allkeys_lru};
  auto fill = [&x](const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i)
      x.write({"set", prefix + std::to_string(i), std::string(10'000, 'x')});
  };
  fill("first", 150);
  x.split_at(slot_count / 2);
  x.wait(25);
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
  x.wait(3);
  for (auto& [id, side] : x.sides) {
    CAF_CHECK_EQUAL(counted_bytes(side), data_bytes(side));
    CAF_CHECK(data_bytes(side) > 490'000 && data_bytes(side) < 540'000);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace eviction_test
