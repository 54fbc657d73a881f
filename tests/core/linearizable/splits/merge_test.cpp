// Merges of two partitions, and the epochs that decide them.

#define CAF_SUITE core.merge

#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/core/cluster/changes/keyspace_fixture.hpp"

namespace merge_test {

using namespace covey::core;

namespace {

/// The key "b" is in partition 0, and "a" in partition 1.
struct two_partitions : test::keyspace_fixture {
  two_partitions() {
    split_at(8192);
  }

  std::optional<end_split::outcome> try_merge() {
    decide(begin_merge{"default", 1});
    auto decision = drive();
    return decision ? std::optional{decision->what} : std::nullopt;
  }
  void cancel() {
    decide(
      end_split{"default", ks().layout.merge.value_or(pending_merge{}).era});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(merge_tests, two_partitions)

CAF_TEST(a merge keeps every type with its expiry and its request IDs) {
  std::vector<line> reads;
  for (std::string tag : {"{a}", "{b}"}) {
    for (const auto& x :
         std::vector<line>{{"hset", tag + "h", "f", tag},
                           {"rpush", tag + "l", "1", tag},
                           {"sadd", tag + "s", tag},
                           {"zadd", tag + "z", "1", tag},
                           {"xadd", tag + "x", "1-1", "f", tag},
                           {"set", tag + "t", tag, "px", "500"}})
      call(x);
    reads.insert(reads.end(), {{"hgetall", tag + "h"},
                               {"lrange", tag + "l", "0", "-1"},
                               {"smembers", tag + "s"},
                               {"zrange", tag + "z", "0", "-1"},
                               {"xrange", tag + "x", "-", "+"},
                               {"pttl", tag + "t"}});
  }
  auto read_all = [&] {
    std::string result;
    for (const auto& x : reads)
      result += encode(call(x));
    return result;
  };
  auto first = run_line({"incr", "a"}, {7, 7});
  auto before = read_all();
  merge(1);
  CAF_CHECK_EQUAL(group_ids(ks()).size(), 1U);
  sides.at(0).elect();
  call({"hset", "{a}new", "f", "v"});
  CAF_CHECK_EQUAL(read_all(), before);
  CAF_CHECK_EQUAL(run_line({"incr", "a"}, {7, 7}).bytes, first.bytes);
  CAF_CHECK(first.version < run_line({"incr", "a"}).version);
  pass(1000);
  do_chores(0);
  CAF_CHECK_EQUAL(call({"dbsize"}).number, 12);
  CAF_CHECK_EQUAL(count_rows(row_key::merge), 0U);
}

CAF_TEST(no partition serves the range until the merge is decided) {
  call({"set", "a", "1"});
  auto source = partition_with_key(ks(), "a");
  command_list get{command_mode::atomic, {}, {{"get", "a"}}};
  CAF_REQUIRE(try_merge() == end_split::outcome::publish);
  CAF_CHECK(run_on(source, get).status == operation_status::wrong_range);
  CAF_CHECK(run_on({0, {0, slot_count}}, get).status
            == operation_status::wrong_range);
  CAF_CHECK(run_on({0, {0, 8192}}, pin_request{9}).status
            == operation_status::wrong_range);
  cancel();
  call({"set", "a", "2"});
  CAF_CHECK_EQUAL(call({"dbsize"}).number, 0);
  decide(begin_merge{"default", 1});
  for (auto& [id, side] : sides)
    side.elect();
  publish();
  CAF_CHECK(run_on(source, get).status == operation_status::wrong_range);
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "2");
}

CAF_TEST(keys that a split has left behind do not come back) {
  merge(1);
  call({"set", "a", "1"});
  decide(begin_split{"default"});
  decide(drive().value_or(end_split{}));
  call({"del", "a"});
  decide(begin_merge{"default", 2});
  CAF_CHECK(!drive());
  do_chores(0);
  publish();
  CAF_CHECK_EQUAL(call({"exists", "a"}).number, 0);
}

CAF_TEST(a large partition is not merged and goes on serving) {
  for (int i = 0; i < 5; ++i)
    call({"set", "{a}" + std::to_string(i), std::string(1 << 20, 'x')});
  CAF_CHECK(try_merge() == end_split::outcome::cancel);
  CAF_CHECK_EQUAL(call({"exists", "{a}0"}).number, 1);
}

CAF_TEST(request IDs that a split has copied do not prevent a merge) {
  merge(1);
  call({"set", "b", std::string(1 << 20, 'x')});
  // Their results exceed the size limit of a merge.
  for (uint64_t i = 1; i <= 5; ++i)
    run_line({"set", "b", std::string(1 << 20, 'x'), "get"}, {1, i});
  auto inherited = run_line({"incr", "a"}, {2, 1});
  split_at(12288);
  auto own = run_line({"incr", "a"}, {2, 2});
  // The partition before the source is now a third one.
  split_at(8192);
  for (auto& [id, side] : sides)
    side.elect();
  for (uint32_t source : {2U, 3U}) {
    merge(source);
    CAF_CHECK_EQUAL(run_line({"incr", "a"}, {2, 1}).bytes, inherited.bytes);
    CAF_CHECK_EQUAL(run_line({"incr", "a"}, {2, 2}).bytes, own.bytes);
  }
  CAF_CHECK_EQUAL(call({"get", "a"}).text, "2");
}

CAF_TEST(request IDs do not count toward the limit on rows) {
  for (uint64_t i = 1; i <= merge_source::max_rows + 1; ++i)
    run_line({"del", "a"}, {1, i});
  CAF_CHECK(try_merge() == end_split::outcome::publish);
}

CAF_TEST(a merge waits for the pins of both partitions) {
  decide(begin_merge{"default", 1});
  for (const auto& x : partition_ranges(ks())) {
    run_on(x, pin_request{9});
    CAF_CHECK(!drive());
    run_on(x, pin_request{9, snapshot_action::release});
  }
  publish();
}

CAF_TEST(a partition with a feed merges once its records have aged out) {
  alter_keyspace change;
  change.name = "default";
  change.feed.content = feed_content::keys;
  decide(change);
  call({"set", "a", "1"});
  CAF_CHECK(try_merge() == end_split::outcome::cancel);
  cancel();
  pass(ks().feed.retention_s * 1000 + 5000);
  merge(1);
}

CAF_TEST(a small partition advises a merge once it has been idle) {
  alter_keyspace change;
  change.name = "default";
  change.splits = {splits_change::mode::automatic, 1, 1};
  decide(change);
  auto advises = [this](uint32_t id) {
    do_chores(id);
    pass(sides.at(id).options.merge_idle_ms);
    do_chores(id);
    return sides.at(id).leader->report_splits().advises_merge;
  };
  CAF_CHECK(!advises(0));
  CAF_CHECK(advises(1));
  CAF_CHECK(automatic_merge(now, ks(), 1).has_value());
  for (int i = 0; i < 5; ++i)
    call({"get", "a"});
  CAF_CHECK(!sides.at(1).leader->report_splits().advises_merge);
  call({"set", "a", std::string(100'000, 'x')});
  CAF_CHECK(!advises(1));
}

CAF_TEST(epochs take one merge at a time and keep it) {
  CAF_CHECK_NOT_EQUAL(try_to_decide(begin_merge{"default", 0}), "");
  CAF_CHECK_NOT_EQUAL(try_to_decide(begin_merge{"default", 7}), "");
  auto layout = layout_version(ks());
  decide(begin_merge{"default", 1});
  auto era = now.id.number;
  CAF_CHECK_NOT_EQUAL(try_to_decide(begin_split{"default"}), "");
  publish();
  CAF_CHECK_GREATER(layout_version(ks()), layout);
  CAF_CHECK_NOT_EQUAL(try_to_decide(end_split{"default", era}), "");
  auto copy = decode_epoch(encode(now)).value_or(epoch{});
  CAF_CHECK_EQUAL(encode(copy), encode(now));
  CAF_CHECK(has_partition(copy.keyspaces.at(0), 1));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace merge_test
