// Splits between two executors, and the epochs that decide them.

#define CAF_SUITE core.split

#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/changes/split_change.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/linearizable/partition_settings.hpp"
#include "covey/core/linearizable/splits/split_driver.hpp"
#include "covey/tests/core/epochs.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace split_test {

using namespace covey::core;
using test::executor_fixture;
using line = executor_fixture::line;
using outcome = end_split::outcome;

namespace {

// The slots of these keys are 3300 and 15495.
const std::string staying = "b";
const std::string moving = "a";

epoch splittable_epoch() {
  epoch first;
  first.id = {1, 1};
  first.cluster = "test";
  for (const auto* name : {"n1", "n2", "n3", "n4"})
    first.members.push_back(test::make_member(name));
  auto& ks = first.keyspaces.emplace_back();
  ks.name = "default";
  ks.replication.total = 3;
  ks.policy = conflict_policy::linearizable;
  ks.hash_tags = ks.layout.may_split = true;
  return make_next(first, found_keyspace{}).next.value();
}

operation_result run_at(executor_fixture& side, uint32_t slot,
                        const operation& x, request_id id = {}) {
  auto request = side.batch_of(x, id);
  request.items.front().slot = static_cast<uint16_t>(slot);
  return side.run_batch(request);
}

operation_result run_line(executor_fixture& side, const line& x,
                          request_id id = {}) {
  return run_at(side, slot_of(x.at(1), true),
                command_list{command_mode::atomic, {}, {x}}, id);
}

reply reply_of(const operation_result& x) {
  return decode_reply(x.bytes).value().items.at(0);
}

/// Source and target of the split of partition 0 at slot 8192.
struct fixture {
  fixture() {
    for (auto* side : {&source, &target}) {
      side->add_key_commands();
      side->options.split_page_bytes = 1000;
      side->context.hash_tags = true;
      side->elect();
    }
    target.context.initial_range.end = 0;
    target.context.era = 8;
    decide(begin_split{"default"});
    driver.emplace(keyspace_now());
  }

  const keyspace& keyspace_now() const {
    return now.keyspaces.front();
  }
  void decide(const epoch_change& change) {
    now = make_next(now, change).next.value();
    source.context.split = settings_of(keyspace_now(), 0, now.id).split;
    target.context.split = settings_of(keyspace_now(), 1, now.id).split;
  }
  /// Runs one request of the driver, and returns false once it has decided.
  bool step() {
    now_ms += 50;
    auto request = driver->next_request(now_ms);
    if (!request)
      return !driver->decision();
    auto& side = request->partition == 0 ? source : target;
    auto result = side.run_batch({{1, request->partition},
                                  0,
                                  {1, ++side.batches},
                                  request->writes,
                                  {{{}, std::move(request->operation)}}});
    side.commit();
    if (result.status == operation_status::ok)
      driver->on_result(result.bytes, now_ms, bytes_per_s);
    else
      driver->on_failure(result.status == operation_status::disk_full, now_ms);
    return true;
  }
  std::optional<outcome> copy() {
    for (int i = 0; i < 10'000 && step(); ++i) {
    }
    return driver->decision() ? std::optional{driver->decision()->what}
                              : std::nullopt;
  }
  void publish() {
    CAF_REQUIRE(copy() == outcome::publish);
    decide(driver->decision().value());
  }
  void fill(int keys) {
    for (int i = 0; i < keys; ++i)
      run_line(source, {"set", "key" + std::to_string(i), "value"});
    source.commit();
  }
  executor_fixture& owner_of(const std::string& key) {
    return partition_of(keyspace_now(), slot_of(key, true)) == 0 ? source
                                                                 : target;
  }
  static int64_t count_keys(executor_fixture& side, uint32_t slot) {
    return reply_of(
             run_at(side, slot,
                    command_list{command_mode::atomic, {}, {{"dbsize"}}}))
      .number;
  }

  epoch now = splittable_epoch();
  executor_fixture source;
  executor_fixture target;
  std::optional<split_driver> driver;
  uint64_t now_ms = 0;
  uint64_t bytes_per_s = 0;
};

line random_write(std::mt19937_64& random) {
  auto tag = "{" + std::to_string(random() % 12) + "}";
  auto key = tag + std::to_string(random() % 4);
  auto item = std::to_string(random() % 40);
  const std::vector<line> choices{
    {"set", key, item},
    {"set", key, item, "px", "5000"},
    {"del", key},
    {"hset", key, item, item},
    {"hdel", key, item},
    {"sadd", key, item},
    {"rpush", key, item},
    {"lpop", key},
    {"zadd", key, item, item},
    {"pexpire", key, "5000"},
    {"rename", key, tag + std::to_string(random() % 4)}};
  return choices[random() % choices.size()];
}

/// The keys of the partition, with their values and times of expiry.
void add_contents(executor_fixture& side, uint32_t slot,
                  std::map<std::string, std::string>& out) {
  page_request request;
  request.slot = slot;
  request.max_bytes = 1 << 20;
  auto page = decode_page_result(run_at(side, slot, request).bytes).value();
  for (const auto& [key, x] : page.entries)
    out[key] += x.value.value() + std::to_string(x.expires_at_ms);
}

size_t data_rows(executor_fixture& side, char kind) {
  side.commit();
  side.finish_chores();
  return side.stored.count(row_key::data(0) + kind);
}

feed_page read_feed(executor_fixture& side, uint32_t slot,
                    feed_position after) {
  feed_request request{feed_request::kind::read, after, 0, {}, {}, 1 << 20};
  return decode_feed_page(run_at(side, slot, request).bytes).value();
}

line keys_of(const feed_page& page) {
  line result;
  page.for_each([&](const auto&, const feed_record& x) {
    result.emplace_back(x.key);
  });
  return result;
}

} // namespace

CAF_TEST(a split under random writes equals a partition that did not split) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    std::mt19937_64 random{seed};
    fixture x;
    executor_fixture whole;
    whole.add_key_commands();
    whole.context.hash_tags = true;
    auto write = [&](uint64_t count) {
      for (; count > 0; --count) {
        auto command = random_write(random);
        auto result = run_line(x.owner_of(command[1]), command);
        if (result.status == operation_status::ok)
          CAF_CHECK_EQUAL(result.bytes, run_line(whole, command).bytes);
      }
    };
    write(300);
    for (x.source.commit(); x.step(); write(random() % 5))
      x.source.leader->do_chores(x.source.context, random() % 3);
    x.publish();
    write(50);
    for (auto elapsed_ms : {0, 5000}) {
      for (auto* side : {&x.source, &x.target, &whole})
        side->context.now_ms += elapsed_ms;
      for (auto kind : {'h', 'e', 'x'})
        CAF_CHECK_EQUAL(data_rows(x.source, kind) + data_rows(x.target, kind),
                        data_rows(whole, kind));
      std::map<std::string, std::string> parts;
      std::map<std::string, std::string> expected;
      add_contents(x.source, 0, parts);
      add_contents(x.target, 8192, parts);
      add_contents(whole, 0, expected);
      CAF_CHECK(parts == expected);
      CAF_CHECK_EQUAL(x.count_keys(x.source, 0) + x.count_keys(x.target, 8192),
                      static_cast<int64_t>(expected.size()));
    }
  }
}

CAF_TEST(a collection that stays is not copied unless it is renamed meanwhile) {
  constexpr int elements = 200;
  for (int steps = 0;; ++steps) {
    fixture x;
    for (int i = 0; i < elements; ++i)
      run_line(x.source, {"rpush", staying, std::to_string(i)});
    x.fill(20);
    for (int i = 0; i < steps; ++i)
      x.step();
    CAF_CHECK_EQUAL(x.target.stored.count(row_key::elements(0, 0).substr(
                      0, row_key::kind_prefix_bytes)),
                    0U);
    // The range is frozen at last.
    if (run_line(x.source, {"rename", staying, moving}).status
        != operation_status::ok)
      break;
    x.step();
    x.step();
    auto popped
      = run_line(x.source, {"rpop", moving}).status == operation_status::ok;
    x.publish();
    auto items
      = reply_of(run_line(x.target, {"lrange", moving, "0", "-1"})).items;
    CAF_REQUIRE_EQUAL(items.size(), size_t{elements} - (popped ? 1 : 0));
    CAF_CHECK_EQUAL(items.at(100).text, "100");
    CAF_CHECK_EQUAL(data_rows(x.target, 'e'), items.size());
  }
}

CAF_TEST_FIXTURE_SCOPE(splits, fixture)

CAF_TEST(neither side serves a frozen range until an epoch decides) {
  auto written = run_line(source, {"incr", moving}, {1, 1});
  CAF_REQUIRE(copy() == outcome::publish);
  source.elect();
  for (auto* side : {&source, &target})
    CAF_CHECK(run_line(*side, {"incr", moving}, {2, 2}).status
              == operation_status::wrong_range);
  CAF_CHECK(run_line(source, {"incr", staying}).status == operation_status::ok);
  // A node that does not know about splits names no slot.
  CAF_CHECK(
    source.run(command_list{command_mode::atomic, {}, {{"dbsize"}}}).status
    == operation_status::wrong_range);
  publish();
  CAF_CHECK(run_line(source, {"get", moving}).status
            == operation_status::wrong_range);
  CAF_CHECK_EQUAL(run_line(target, {"incr", moving}, {1, 1}).bytes,
                  written.bytes);
  auto next = run_line(target, {"incr", moving}, {2, 2});
  CAF_CHECK_EQUAL(reply_of(next).number, 2);
  CAF_CHECK(written.version < next.version);
}

CAF_TEST(a cancelled split gives the range back with its expiry) {
  run_line(source, {"set", moving, "1", "px", "10"});
  CAF_REQUIRE(copy() == outcome::publish);
  source.context.now_ms += 10;
  CAF_CHECK_EQUAL(data_rows(source, 'x'), 1U);
  decide(end_split{"default", driver->decision()->split, outcome::cancel});
  CAF_CHECK(!make_next(now, *driver->decision()).next);
  CAF_CHECK_EQUAL(data_rows(source, 'h'), 0U);
  CAF_CHECK(run_line(source, {"get", moving}).status == operation_status::ok);
}

CAF_TEST(an operation on a whole partition needs the exact range) {
  auto run_whole = [&](uint16_t end_slot) {
    auto request
      = source.batch_of(command_list{command_mode::atomic, {}, {{"flushdb"}}});
    request.items.front().slot = 0;
    request.items.front().end_slot = end_slot;
    return source.run_batch(request).status;
  };
  CAF_REQUIRE(copy() == outcome::publish);
  CAF_CHECK(run_whole(8192) == operation_status::wrong_range);
  CAF_CHECK(run_whole(slot_count) == operation_status::wrong_range);
  publish();
  CAF_CHECK(run_whole(slot_count) == operation_status::wrong_range);
  CAF_CHECK(run_whole(8192) == operation_status::ok);
}

CAF_TEST(a pipeline stops at a command that has moved) {
  publish();
  command_list list{command_mode::pipeline,
                    {},
                    {{"incr", staying}, {"incr", moving}, {"incr", staying}}};
  CAF_CHECK_EQUAL(
    decode_reply(run_at(source, 3300, list).bytes).value().items.size(), 1U);
  list.commands.erase(list.commands.begin());
  CAF_CHECK(run_at(source, 0, list).status
            == operation_status::leaves_partition);
  CAF_CHECK_EQUAL(reply_of(run_line(source, {"get", staying})).text, "1");
}

CAF_TEST(a pin delays the split and is refused in a frozen partition) {
  CAF_REQUIRE(run_at(source, 0, pin_request{5}).status == operation_status::ok);
  CAF_CHECK(!copy());
  CAF_CHECK(source.leader->report_splits().awaits_pins);
  run_line(source, {"set", moving, "late"});
  run_at(source, 0, pin_request{5, snapshot_action::release});
  CAF_REQUIRE(copy() == outcome::publish);
  CAF_CHECK(run_at(source, 0, pin_request{6}).status
            == operation_status::wrong_range);
  publish();
  CAF_CHECK_EQUAL(reply_of(run_line(target, {"get", moving})).text, "late");
}

CAF_TEST(a new driver and a new leader of the target continue the copy) {
  fill(100);
  for (int i = 0; i < 6; ++i)
    step();
  driver.emplace(keyspace_now());
  target.elect();
  publish();
  CAF_CHECK_EQUAL(count_keys(source, 0) + count_keys(target, 8192), 100);
}

CAF_TEST(a new leader of the source restarts the copy) {
  fill(100);
  for (int i = 0; i < 5; ++i)
    step();
  source.elect();
  CAF_CHECK(copy() == outcome::restart);
}

CAF_TEST(
  a collection that is dropped at any time leaves no rows in the target) {
  for (int steps = 0; steps < 25; ++steps) {
    fixture x;
    line push{"rpush", moving};
    push.resize(100, "element");
    run_line(x.source, push);
    x.fill(20);
    for (int i = 0; i < steps; ++i)
      x.step();
    if (run_line(x.source, {"del", moving}).status != operation_status::ok)
      continue;
    // The copy may start before the drop is applied.
    x.source.leader->do_chores(x.source.context, 50);
    x.publish();
    CAF_CHECK_EQUAL(data_rows(x.source, 'e') + data_rows(x.target, 'e'), 0U);
  }
}

CAF_TEST(a flush restarts the copy) {
  fill(100);
  for (int i = 0; i < 5; ++i)
    step();
  run_at(source, 0, command_list{command_mode::atomic, {}, {{"flushdb"}}});
  CAF_CHECK(copy() == outcome::restart);
}

CAF_TEST(a target that fails during the handover is replaced) {
  step();
  step();
  CAF_REQUIRE(driver->next_request(now_ms).has_value());
  driver->on_failure(false, now_ms);
  CAF_CHECK(copy() == outcome::relocate);
  decide(*driver->decision());
  CAF_CHECK(run_line(source, {"get", moving}).status == operation_status::ok);
}

CAF_TEST(a target with a full disk is replaced by one on other members) {
  target.context.disk_full = true;
  CAF_REQUIRE(copy() == outcome::relocate);
  auto failed = keyspace_now().layout.pending.value().target.founders;
  decide(*driver->decision());
  CAF_CHECK(keyspace_now().layout.pending.value().target.founders != failed);
}

CAF_TEST(a copy that does not fit moves to members with room or is cancelled) {
  constexpr uint64_t size = 60 << 20;
  cluster_view view{std::make_shared<const epoch>(now)};
  const auto& ks = *view.find_keyspace("default");
  auto holders = partition_placement{view}.holders(ks, 1);
  std::vector<uint64_t> room(view.members(), space_for_copy(size));
  CAF_CHECK(!shortage_at_target(view, ks, {size, size, room, room}));
  // The size was unknown, and the reports have not changed yet.
  CAF_CHECK(shortage_at_target(view, ks, {0, size + 1, room, room}));
  // Something else has taken the room.
  CAF_CHECK(shortage_at_target(view, ks, {size, size, room, {0, 0, 0, 0}}));
  CAF_CHECK(!shortage_at_target(view, ks, {size, size, {}, {}}));

  room[holders[0]] = size;
  CAF_CHECK(!shortage_for_split(view, ks, size, room));
  driver->on_shortage(shortage_at_target(view, ks, {size, 0, room, room})
                        .value_or(space_shortage{}));
  CAF_CHECK(driver->reason().find(view.at(holders[0]).name + " has 60 MB")
            != std::string::npos);
  decide(driver->decision().value_or(end_split{}));
  CAF_REQUIRE(keyspace_now().layout.pending);
  CAF_CHECK(!raft::contains(
    keyspace_now().layout.pending.value_or(pending_split{}).target.founders,
    voter_of(view.at(holders[0]))));

  room[holders[1]] = size;
  CAF_CHECK(shortage_for_split(view, ks, size, room));
  driver.emplace(keyspace_now());
  driver->on_shortage(shortage_at_target(view, ks, {size, 0, room, room})
                        .value_or(space_shortage{}));
  decide(driver->decision().value_or(end_split{}));
  CAF_CHECK(!keyspace_now().layout.pending);
}

CAF_TEST(a target that never responds is replaced) {
  for (; !driver->decision() && now_ms < 60'000; now_ms += 50)
    if (driver->next_request(now_ms))
      driver->on_failure(false, now_ms);
  CAF_CHECK(driver->decision().value().what == outcome::relocate);
}

CAF_TEST(a target does not report the rows of another split) {
  CAF_REQUIRE(copy() == outcome::publish);
  ++target.context.split.split;
  CAF_CHECK(target.run(import_request{target.context.split.split}).status
            == operation_status::invalid);
}

CAF_TEST(the scan obeys its rate) {
  fill(200);
  bytes_per_s = 1000;
  publish();
  CAF_CHECK_GREATER(now_ms, source.leader->report_splits().bytes - 500);
}

CAF_TEST(writes wait for a copy that is behind but not for one that is stalled) {
  CAF_REQUIRE(run_at(source, 0, pin_request{5}).status == operation_status::ok);
  step();
  step();
  line large{"set", moving, std::string(5000, 'x')};
  CAF_CHECK(run_line(source, large).status == operation_status::ok);
  CAF_CHECK(run_line(source, large).status == operation_status::deferred);
  source.now_us += 200'000;
  CAF_CHECK(run_line(source, large).status == operation_status::ok);
}

CAF_TEST(the feed marks the split and continues in the target) {
  source.context.feed.content = target.context.feed.content
    = feed_content::keys;
  run_line(source, {"set", moving, "1"});
  publish();
  run_line(source, {"set", staying, "1"});
  run_line(target, {"set", moving, "2"});
  data_rows(source, 'h');
  auto before = read_feed(source, 0, {});
  CAF_CHECK(keys_of(before) == line{moving});
  CAF_CHECK(before.end_slot == slot_count && before.split_slot == 8192);
  CAF_CHECK(keys_of(read_feed(source, 0, before.position)) == line{staying});
  CAF_CHECK(keys_of(read_feed(target, 8192, position_after_split))
            == line{moving});
  for (auto* side : {&source, &target}) {
    side->context.now_ms += uint64_t{2} * 86'400'000;
    data_rows(*side, 'h');
  }
  CAF_CHECK_EQUAL(read_feed(source, 0, {}).end_slot, 8192U);
  feed_request late{
    feed_request::kind::read, position_after_split, 0, {}, {}, 1000};
  CAF_CHECK(run_at(target, 8192, late).status == operation_status::cursor_lost);
}

CAF_TEST(
  both sides follow the epoch after forced recovery has lost their steps) {
  fill(100);
  auto old_source = source.stored.rows;
  for (int i = 0; i < 9; ++i)
    step();
  auto old_target = target.stored.rows;
  publish();
  auto kept = count_keys(source, 0);
  source.stored.rows = old_source;
  target.stored.rows = old_target;
  source.elect();
  target.elect();
  CAF_CHECK(run_line(source, {"get", moving}).status
            == operation_status::wrong_range);
  CAF_CHECK_EQUAL(data_rows(source, 'h'), static_cast<size_t>(kept));
  CAF_CHECK_EQUAL(count_keys(source, 0), kept);
  CAF_CHECK_EQUAL(count_keys(target, 8192), 0);
  CAF_CHECK_EQUAL(data_rows(target, 'h'), 0U);
}

CAF_TEST(epochs store the ranges and never reuse an ID) {
  auto end = [&](outcome what) {
    decide(end_split{"default",
                     keyspace_now().layout.pending.value().target.era, what});
  };
  CAF_CHECK(!make_next(now, begin_split{"default"}).next);
  for (uint32_t i = 0; i <= max_split_restarts; ++i)
    end(outcome::restart);
  CAF_CHECK(!keyspace_now().layout.pending
            && keyspace_now().layout.added.empty());
  alter_keyspace off;
  off.name = "default";
  off.splits.what = splits_change::mode::off;
  CAF_CHECK(!make_next(now, off).next);
  for (uint32_t slot : {9000, 100, 9001}) {
    decide(begin_split{"default", {}, slot});
    CAF_CHECK_EQUAL(
      keyspace_now().layout.pending.value().target.founders.size(), 3U);
    CAF_CHECK(encode(decode_epoch(encode(now)).value()) == encode(now));
    end(outcome::publish);
  }
  CAF_CHECK(group_ids(keyspace_now()) == (std::vector<uint32_t>{0, 8, 7, 9}));
  CAF_CHECK(range_of_partition(keyspace_now(), 8)
            == (partition_bounds{100, 9000}));
  for (const auto& wrong :
       {begin_split{"default", 7}, begin_split{"default", 3},
        begin_split{"default", 8, 100}, begin_split{"default", 0, 200},
        begin_split{"other"}})
    CAF_CHECK(!make_next(now, wrong).next);
}

CAF_TEST(a large partition is advised to split where its bytes are halved) {
  decide(
    end_split{"default", keyspace_now().layout.pending.value().target.era});
  source.context.split.limits = {true, 1, 1000};
  auto grow = [&](const line& start, int kilobytes) {
    for (int i = 0; i < kilobytes; ++i) {
      auto command = start;
      command.push_back(std::string(1000, 'x'));
      run_line(source, command);
      source.commit();
    }
    source.finish_chores();
    return source.leader->report_splits().advice.slot;
  };
  // A slot cannot be split, and the small keys around it are not worth a copy.
  for (int i = 0; i < 500; ++i)
    run_line(source, {"sadd", "set" + std::to_string(i), "x", "y"});
  CAF_CHECK_EQUAL(grow({"rpush", staying}, 1500), 0U);
  auto scanned = source.stored.scanned_rows;
  source.elect();
  source.leader->do_chores(source.context, 10'000);
  CAF_CHECK_LESS(source.stored.scanned_rows - scanned, 10U);
  auto slot = grow({"rpush", moving}, 600);
  CAF_CHECK(3300 < slot && slot <= 15495);
  run_at(source, 0, command_list{command_mode::atomic, {}, {{"flushdb"}}});
  CAF_CHECK_EQUAL(grow({"rpush", staying}, 400) + grow({"rpush", moving}, 400),
                  0U);
}

CAF_TEST(a partition far above its limit is measured less often) {
  source.context.split.limits = {true, 1, 1000};
  auto grow = [&](int values) {
    for (int i = 0; i < values; ++i) {
      run_line(source, {"rpush", staying, std::string(100'000, 'x')});
      source.commit();
    }
    source.finish_chores();
    return source.leader->report_splits().measured_bytes;
  };
  auto bytes = grow(80);
  CAF_CHECK_EQUAL(grow(5), bytes);
  CAF_CHECK_GREATER(grow(20), bytes);
}

CAF_TEST(neither garbage nor deleted keys count toward the size) {
  source.context.split.limits = {true, 1, 1000};
  auto advice = [&] {
    source.commit();
    source.finish_chores();
    return source.leader->report_splits().advice.slot;
  };
  // The pin keeps the garbage.
  run_at(source, 0, pin_request{5});
  for (int i = 0; i < 10; ++i) {
    for (const auto& key : {staying, moving}) {
      run_line(source, {"del", key});
      run_line(source, {"hset", key, "x", std::string(300'000, 'x')});
    }
    CAF_CHECK_EQUAL(advice(), 0U);
  }
  for (const auto& key : {staying, moving})
    run_line(source, {"hset", key, "y", std::string(300'000, 'x')});
  CAF_CHECK_EQUAL(advice(), 15495U);
  run_line(source, {"del", moving});
  CAF_CHECK_EQUAL(advice(), 0U);
}

CAF_TEST(each command of a pipeline counts until the load ends) {
  decide(
    end_split{"default", keyspace_now().layout.pending.value().target.era});
  source.context.split.limits = {true, 1024, 100};
  for (int i = 0; i < 2400; ++i) {
    source.now_us += 5000;
    run_at(source, 3300,
           command_list{
             command_mode::pipeline, {}, {{"get", staying}, {"get", moving}}});
  }
  CAF_CHECK_EQUAL(source.leader->report_splits().load.advice.slot, 15495U);
  source.now_us += 5'000'000;
  source.finish_chores();
  CAF_CHECK_EQUAL(source.leader->report_splits().load.advice.slot, 0U);
}

CAF_TEST(a reader that has all records crosses a split after the retention) {
  source.context.feed.content = target.context.feed.content
    = feed_content::keys;
  run_line(source, {"set", moving, "1"});
  auto position = read_feed(source, 0, {}).position;
  publish();
  for (int i = 0; i < 3; ++i) {
    data_rows(source, 'h');
    source.context.now_ms += uint64_t{2} * 86'400'000;
  }
  CAF_CHECK_EQUAL(read_feed(source, 0, position).split_slot, 8192U);
  auto oldest = read_feed(source, 0, {});
  CAF_CHECK(oldest.end_slot == 8192 && oldest.split_slot == 0
            && oldest.records.empty());
}

CAF_TEST(only sustained load on several slots is a reason to split) {
  decide(
    end_split{"default", keyspace_now().layout.pending.value().target.era});
  source.context.split.limits = {true, 1024, 100};
  auto load = [&](uint64_t seconds, uint64_t rate, const line& keys) {
    for (uint64_t i = 0; i < seconds * rate; ++i) {
      source.now_us += 1'000'000 / rate;
      run_line(source, {"get", keys[i % keys.size()]});
    }
    return source.leader->report_splits().load.advice.slot;
  };
  CAF_CHECK_EQUAL(load(30, 80, {staying, moving}), 0U);
  CAF_CHECK_EQUAL(load(5, 400, {staying, moving}), 0U);
  CAF_CHECK_EQUAL(load(7, 400, {staying, moving}), 15495U);
  CAF_CHECK_EQUAL(
    load(25, 400,
         {staying, staying, staying, staying, staying, staying, moving}),
    0U);
}

CAF_TEST(
  commands split a keyspace only while it has fewer partitions than workers) {
  alter_keyspace change;
  change.name = "default";
  change.splits.max_mb = 5;
  CAF_CHECK(!make_next(now, change).next);
  auto splits = [&](bool is_for_load, uint32_t workers) {
    split_report report;
    (is_for_load ? report.load.advice : report.advice).slot = 10;
    report.load.exceeds_ops = is_for_load;
    report.measured_bytes = 5 << 20;
    return automatic_split(now, keyspace_now(), 0, report, {workers})
      .split.has_value();
  };
  publish();
  CAF_CHECK(!splits(false, 1));
  change.splits.what = splits_change::mode::automatic;
  decide(change);
  for (int i = 0; i < 2; ++i) {
    CAF_CHECK(splits(true, 1));
    decide(begin_split{"default"});
    CAF_CHECK(!splits(false, 1));
    decide(end_split{"default",
                     keyspace_now().layout.pending.value().target.era,
                     outcome::publish});
  }
  CAF_CHECK(!splits(true, 1) && splits(true, 2) && splits(false, 1));
}

CAF_TEST(the largest settings fit into their entry) {
  partition_settings largest{
    {UINT64_MAX, UINT64_MAX},
    true,
    true,
    max_default_ttl_s,
    {feed_content::both, max_feed_retention_s, max_feed_mb},
    {true, {slot_count - 2, slot_count}, UINT64_MAX, slot_count - 1}};
  source.stored.apply(effects_of(largest));
  auto split = read_settings(source.stored).split;
  CAF_CHECK(split.may_split && split.range == largest.split.range
            && split.split == UINT64_MAX && split.split_slot == slot_count - 1);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace split_test
