// Types, limits, expiry and restores of mergeable records.

#define CAF_SUITE core.mergeable

#include "covey/core/leaderless/disk_reserve.hpp"
#include "covey/core/leaderless/mergeable/key_expiry.hpp"
#include "covey/core/redis/merge_commands.hpp"
#include "covey/tests/core/leaderless/mergeable/mergeable_replica.hpp"

#include <caf/test/unit_test.hpp>

namespace mergeable_test {

using namespace covey::core;

namespace {

bool mentions(const std::string& text, const char* part) {
  return text.find(part) != std::string::npos;
}

struct two_replicas {
  /// Merges both ways, and returns what both replicas then read.
  std::string heal() {
    east.receive(west);
    west.receive(east);
    CAF_CHECK_EQUAL(east.show(), west.show());
    return east.show();
  }
  bool sweep(covey::test::mergeable_replica& at, uint64_t watermark_ms) {
    auto r = at.record();
    auto changed = remove_expired_entries(r, watermark_ms, ++world.now_us);
    at.store(r);
    return changed;
  }
  /// What the sweeper does with a deleted key. True if it has purged it.
  bool purge(covey::test::mergeable_replica& at) {
    auto watermark_ms = world.when().now_ms - 1;
    auto r = at.record();
    CAF_REQUIRE(may_purge(r, watermark_ms));
    if (clear_deleted_expiry(r, watermark_ms, ++world.now_us))
      at.store(r);
    else
      at.bytes.clear();
    return at.bytes.empty();
  }
  static std::string members(const char* prefix, int count) {
    std::string result;
    for (int i = 0; i < count; ++i)
      result.append(" ").append(prefix).append(std::to_string(i));
    return result;
  }

  covey::test::mergeable_world world;
  covey::test::mergeable_replica east{world, 1};
  covey::test::mergeable_replica west{world, 2};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(mergeable_tests, two_replicas)

CAF_TEST(equal totals of two replicas both count) {
  CAF_CHECK_EQUAL(east.run("incrby 5"), "5");
  CAF_CHECK_EQUAL(west.run("incrby 5"), "5");
  CAF_CHECK_EQUAL(heal(), "10");
  CAF_CHECK_EQUAL(east.run("decrby 12"), "-2");
}

CAF_TEST(a merged sum may exceed 64 bits and can be brought back) {
  east.run("incrby 9223372036854775807");
  west.run("incrby 9223372036854775807");
  CAF_CHECK_EQUAL(heal(), "18446744073709551614");
  CAF_CHECK(mentions(east.run("incr"), "overflow"));
  CAF_CHECK_EQUAL(east.run("decrby 9223372036854775807"),
                  "9223372036854775807");
  // Only the sum must fit, not the total of one replica.
  for (int i = 0; i < 3; ++i) {
    east.run("decrby 9223372036854775807");
    heal();
    west.run("incrby 9223372036854775807");
    CAF_CHECK_EQUAL(heal(), "9223372036854775807");
  }
}

CAF_TEST(an increment that missed a reset brings back its whole total) {
  west.run("incrby 100");
  heal();
  east.run("del");
  west.run("incr");
  CAF_CHECK_EQUAL(heal(), "101");
}

CAF_TEST(text and totals that meet are ordered by time) {
  east.run("incr");
  west.run("set hello");
  CAF_CHECK_EQUAL(heal(), "hello");
  CAF_CHECK(mentions(east.run("incr"), "not an integer"));
  west.run("set again");
  east.run("del");
  east.run("incrby 7");
  CAF_CHECK_EQUAL(heal(), "7");
}

CAF_TEST(the newest type wins and the next write drops the other) {
  east.run("hset a 1");
  west.run("sadd x");
  CAF_CHECK_EQUAL(heal(), "x");
  CAF_CHECK(mentions(east.run("hset b 2"), "WRONGTYPE"));
  CAF_CHECK_EQUAL(east.run("srem x"), "1");
  CAF_CHECK_EQUAL(heal(), "");
}

CAF_TEST(commands that need agreement name the policy that has them) {
  for (const auto* command : {"setnx 1", "set 1 nx", "set 1 ex 5 get", "spop",
                              "expire 5 gt", "append x", "getdel", "lpush x"})
    CAF_CHECK(mentions(east.run(command), "'linearizable'"));
  CAF_CHECK_EQUAL(east.run("set nx"), "OK");
}

CAF_TEST(limits refuse growth whole but never a merge) {
  CAF_CHECK_EQUAL(east.run("sadd" + members("e", 999)), "999");
  CAF_CHECK(mentions(east.run("sadd y z"), "1000 elements"));
  CAF_CHECK_EQUAL(east.elements().size(), 999U);
  west.run("sadd" + members("w", 1000));
  heal();
  CAF_CHECK_EQUAL(east.elements().size(), 1999U);
  CAF_CHECK_EQUAL(east.run("sadd w1 e1"), "0");
  CAF_CHECK(mentions(east.run("sadd w1 z"), "1000 elements"));
  CAF_CHECK_EQUAL(east.run("srem w1"), "1");
}

CAF_TEST(size limits name their settings) {
  world.settings.limits = {1000, 4, 12};
  CAF_CHECK(
    mentions(east.run("hset a 12345"), "limit is 4 (limits.value-bytes)"));
  CAF_CHECK(mentions(east.run("set 12345"), "limits.value-bytes"));
  CAF_CHECK_EQUAL(east.run("hset a 1234 b 1234"), "2");
  CAF_CHECK(
    mentions(east.run("hset c 1"), "limit is 12 (limits.record-bytes)"));
  CAF_CHECK_EQUAL(east.run("hset a 4321"), "0");
}

CAF_TEST(a batch has one reply for each command and survives their errors) {
  auto batch = encode_batch({east.line("incr"), east.line("sadd x"),
                             east.line("expire 10"), east.line("get")});
  auto replies
    = decode_reply(east.write(merge_form::batch, batch).text).value();
  CAF_REQUIRE_EQUAL(replies.items.size(), 4U);
  CAF_CHECK(replies.items[1].is_error());
  CAF_CHECK_EQUAL(replies.items[3].text, "1");
  CAF_CHECK(east.state().expires_at_ms != 0);
  batch.pop_back();
  CAF_CHECK(east.write(merge_form::batch, batch).refusal
            == merge_refusal::invalid);
  CAF_CHECK_EQUAL(east.show(), "1");
}

CAF_TEST(only deletes and expiry may use the reserve of a full disk) {
  auto use_of = [&](const char* first, const char* second) {
    return space_use_of_edit(
      redis_data_procedures(), merge_form::batch,
      encode_batch({east.line(first), east.line(second)}));
  };
  CAF_CHECK(space_use_of_edit(redis_data_procedures(), merge_form::remove, "")
            == space_use::none);
  CAF_CHECK(space_use_of_edit(redis_data_procedures(), merge_form::put, "v")
            == space_use::data);
  CAF_CHECK(space_use_of_edit(redis_data_procedures(), merge_form::command,
                              encode(east.line("DEL")))
            == space_use::none);
  CAF_CHECK(use_of("get", "unlink") == space_use::none);
  CAF_CHECK(use_of("pexpireat", "del") == space_use::reserve);
  CAF_CHECK(use_of("del", "incr") == space_use::data);
}

CAF_TEST(a write after the expiry starts a new value) {
  east.run("incrby 5");
  east.run("expire 10");
  heal();
  world.pass_s(10);
  CAF_CHECK_EQUAL(east.show(), "");
  CAF_CHECK_EQUAL(east.run("incr"), "1");
  CAF_CHECK_EQUAL(west.run("incr"), "1");
  CAF_CHECK_EQUAL(heal(), "2");
  CAF_CHECK_EQUAL(east.state().expires_at_ms, 0U);
}

CAF_TEST(an unseen expiry spares what was written after it was due) {
  east.run("sadd old");
  east.run("expire 10");
  world.pass_s(20);
  west.run("sadd new");
  CAF_CHECK_EQUAL(heal(), "new");
}

CAF_TEST(a total from before the expiry stays gone if it arrives late) {
  west.run("incrby 100");
  west.run("expire 10");
  heal();
  west.run("incr");
  auto late = west;
  world.pass_s(20);
  CAF_CHECK_EQUAL(east.run("incr"), "1");
  east.run("expire 10");
  CAF_CHECK_EQUAL(heal(), "1");
  world.pass_s(20);
  east.run("del");
  east.receive(late);
  CAF_CHECK_EQUAL(east.show(), "");
}

CAF_TEST(the sweeper removes entries that arrived after a new value began) {
  west.run("sadd old");
  west.run("expire 10");
  heal();
  west.run("sadd late");
  world.pass_s(20);
  east.run("del");
  CAF_CHECK_EQUAL(heal(), "");
  CAF_CHECK(sweep(east, world.when().now_ms - 1000));
  CAF_CHECK(may_purge(east.record(), world.when().now_ms + 1));
}

CAF_TEST(an elapsed expiry spares a SET that had replaced it in time) {
  east.run("set 1 ex 10");
  west.run("set 50");
  world.pass_s(20);
  east.run("incr");
  CAF_CHECK_EQUAL(heal(), "51");
}

CAF_TEST(an add that survives a remove keeps the expiry time) {
  for (const auto* remove : {"srem a", "del"}) {
    east.run("sadd a");
    east.run("expire 10");
    heal();
    east.run(remove);
    CAF_CHECK(may_purge(east.record(), world.when().now_ms + 1));
    west.run("sadd b");
    CAF_CHECK_EQUAL(heal(), "b");
    world.pass_s(20);
    CAF_CHECK_EQUAL(heal(), "");
  }
}

CAF_TEST(a new value does not inherit the expiry of a deleted one) {
  for (const auto* write : {"incr", "sadd a", "set a", "set a keepttl"}) {
    east.run("set 1 ex 10");
    east.run("del");
    east.run(write);
    CAF_CHECK_EQUAL(east.state().expires_at_ms, 0U);
  }
}

CAF_TEST(a newer SET does not inherit a concurrent expiry) {
  east.run("set one ex 10");
  west.run("set two");
  world.pass_s(20);
  CAF_CHECK_EQUAL(heal(), "two");
  east.run("set three ex 10");
  east.run("set four keepttl");
  world.pass_s(20);
  CAF_CHECK_EQUAL(heal(), "");
}

CAF_TEST(entries with timestamps in the future expire too) {
  world.emptied_us = world.now_us + 60'000'000;
  east.run("sadd a");
  east.run("expire 10");
  east.run("sadd b");
  world.pass_s(11);
  CAF_CHECK_EQUAL(east.show(), "");
}

CAF_TEST(the default expiry applies to new values only) {
  auto first_ms = world.settings.default_expiry_ms = world.when().now_ms + 5000;
  east.run("incr");
  world.settings.default_expiry_ms += 1000;
  east.run("incr");
  CAF_CHECK_EQUAL(east.state().expires_at_ms, first_ms);
  east.run("set 1");
  CAF_CHECK_EQUAL(east.state().expires_at_ms, first_ms + 1000);
}

CAF_TEST(an extension that a partition has hidden keeps the key) {
  east.run("hset item 1");
  east.run("expire 10");
  heal();
  auto partitioned_ms = world.when().now_ms;
  east.run("expire 1000");
  world.pass_s(500);
  CAF_CHECK(!sweep(west, partitioned_ms));
  CAF_CHECK_EQUAL(heal(), "item=1");
}

CAF_TEST(replicas sweep to one version that is purged a round later) {
  east.run("sadd a b");
  east.run("expire 10");
  heal();
  world.pass_s(60);
  auto watermark_ms = world.when().now_ms - 1000;
  auto unswept = west;
  CAF_CHECK(!may_purge(east.record(), watermark_ms));
  CAF_CHECK(sweep(east, watermark_ms) && sweep(west, watermark_ms));
  CAF_CHECK(same_version(east.record(), west.record()));
  CAF_CHECK(!same_version(east.record(), unswept.record()));
  CAF_CHECK(!may_purge(east.record(), watermark_ms));
  east.receive(unswept);
  CAF_CHECK(may_purge(east.record(), world.when().now_ms + 1));
}

CAF_TEST(an increment ignores the totals of an emptied keyspace) {
  east.run("incrby 9");
  world.emptied_us = east.record().highest_stamp();
  CAF_CHECK_EQUAL(east.run("incr"), "1");
}

CAF_TEST(restoring at several replicas counts each total once) {
  covey::test::mergeable_replica source{world, 3};
  source.run("incrby 5");
  east.write(merge_form::revive, source.bytes);
  west.write(merge_form::revive, source.bytes);
  CAF_CHECK_EQUAL(heal(), "5");
  source.run("incrby 3");
  east.receive(source);
  CAF_CHECK_EQUAL(heal(), "8");
}

CAF_TEST(a deleted counter returns once and only if asked) {
  east.run("hincrby a 5");
  east.run("expire 100");
  auto saved = east;
  east.run("del");
  heal();
  east.write(merge_form::restore, saved.bytes);
  CAF_CHECK_EQUAL(east.show(), "");
  east.write(merge_form::revive, saved.bytes);
  west.write(merge_form::revive, saved.bytes);
  CAF_CHECK_EQUAL(heal(), "a=5");
  CAF_CHECK_EQUAL(east.state().expires_at_ms, saved.state().expires_at_ms);
}

CAF_TEST(a purged counter returns whole or not at all) {
  east.run("incrby 5");
  west.run("incrby 3");
  heal();
  auto saved = east.bytes;
  for (auto form : {merge_form::restore, merge_form::revive}) {
    east.bytes.clear();
    east.run("del");
    east.write(form, saved);
    CAF_CHECK_EQUAL(east.show(), form == merge_form::revive ? "8" : "");
  }
}

CAF_TEST(a restore fills an emptied keyspace but keeps later deletes) {
  east.run("incrby 5");
  auto saved = east.bytes;
  world.emptied_us = ++world.now_us + 1;
  east.write(merge_form::restore, saved);
  west.write(merge_form::restore, saved);
  CAF_CHECK_EQUAL(heal(), "5");
  east.run("del");
  east.write(merge_form::restore, saved);
  CAF_CHECK_EQUAL(heal(), "");
}

CAF_TEST(a key that is created after a purge inherits no expiry) {
  // The expiry entry is the only sibling.
  east.write(merge_form::batch,
             encode_batch({east.line("sadd old"), east.line("expire 1000"),
                           east.line("del")}));
  heal();
  world.pass_s(60);
  CAF_CHECK(!purge(east));
  CAF_CHECK(!may_purge(east.record(), world.when().now_ms));
  // So no watermark advances until the other replica has the change too.
  CAF_CHECK(!same_version(east.record(), west.record()));
  heal();
  world.pass_s(60);
  CAF_CHECK(purge(east));
  east.run("sadd new");
  CAF_CHECK_EQUAL(heal(), "new");
  CAF_CHECK_EQUAL(east.state().expires_at_ms, 0U);
}

CAF_TEST(replicas clear the expiry of a deleted key to one version) {
  east.run("sadd old");
  east.run("expire 1000");
  east.run("del");
  heal();
  world.pass_s(60);
  CAF_CHECK(!purge(east) && !purge(west));
  CAF_CHECK(same_version(east.record(), west.record()));
}

CAF_TEST(a deleted key whose expiry time has passed is purged in one step) {
  east.run("set 1 ex 10");
  east.run("del");
  world.pass_s(60);
  CAF_CHECK(purge(east));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace mergeable_test
