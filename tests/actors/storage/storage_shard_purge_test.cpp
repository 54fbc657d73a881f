// What a storage shard purges, when, and what it refuses from then on.

#define CAF_SUITE actors.storage_shard_purge

#include "covey/core/leaderless/mergeable/entry.hpp"
#include "covey/core/leaderless/repair/purge.hpp"
#include "covey/tests/actors/storage/trees_fixture.hpp"

namespace storage_shard_purge_test {

using namespace covey;

namespace {

constexpr uint64_t delay_ms = 100;

struct fixture : test::trees_fixture {
  fixture() {
    crash();
    forget_statistics();
    config.expiry_delay_ms = delay_ms;
    start();
  }
  uint64_t now_ms() const {
    return now_us / 1000;
  }
  /// Puts `key`, which then expires, or deletes it, seeing all that is there.
  void write(const std::string& key, bool tombstone = false,
             uint64_t expires_at_ms = 0, const std::string& ks = "default") {
    auto op = operation(replica_verb::put, key, tombstone ? "" : "v", ks);
    op.as<replica_put>().tombstone = tombstone;
    op.as<replica_put>().expires_at_ms = expires_at_ms;
    op.as<replica_put>().seen = seen;
    ask({op});
    CAF_REQUIRE(!asker.answers.empty());
    CAF_REQUIRE(asker.answers[0].kind == answer_kind::committed);
    stamp = asker.answers[0].stamp;
    seen.add(asker.answers[0].dot);
  }
  void raise(const std::string& key, uint64_t watermark_ms) {
    watermark_list proven;
    proven.lag_ms = lag_ms;
    for (const auto* ks : {"default", "lww"})
      proven.slots.push_back(
        {keyspace(ks).group, core::slot_of(key, false), watermark_ms});
    tell(shard, proven);
    tick(3);
  }
  size_t rows() {
    size_t result = 0;
    engine->open_session()->scan(0, {}, {}, [&](auto&&, auto&&) {
      ++result;
      return true;
    });
    return result;
  }
  /// An old value, or the delete of one, as a hint or an exchange brings it.
  void bring(const std::string& key, bool tombstone = false,
             uint64_t watermark_ms = 0) {
    core::record r;
    core::write w;
    w.fresh.id = {77, 1};
    w.fresh.stamp = now_us - 60'000'000;
    w.fresh.tombstone = tombstone;
    w.fresh.value = "old";
    core::apply(r, w, core::conflict_policy::siblings);
    std::string bytes;
    core::encode(r, bytes);
    auto op = operation(replica_verb::write, key, bytes);
    op.background = true;
    op.as<record_transfer>().watermark_ms = watermark_ms;
    // Answers to what came before.
    flush_everything();
    ask({op});
    flush_everything();
    CAF_REQUIRE_EQUAL(asker.answers.size(), 1u);
  }
  uint64_t purged() const {
    return node->worker.counters.purged;
  }

  core::context seen;
  uint64_t stamp = 0;
  uint64_t lag_ms = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(storage_shard_purge_tests, fixture)

CAF_TEST(
  a delete from a slow clock stays until a watermark passes its arrival) {
  write("k");
  pass_ms(1'000'000);
  auto watermark_ms = now_ms() - 500'000;
  raise("k", watermark_ms);
  core::record deleted;
  core::write w;
  w.seen = seen;
  w.fresh.id = {77, 1};
  w.fresh.stamp = stamp + 1;
  w.fresh.tombstone = true;
  core::apply(deleted, w, core::conflict_policy::siblings);
  std::string bytes;
  core::encode(deleted, bytes);
  auto arrival_ms = now_ms();
  ask({operation(replica_verb::write, "k", bytes)});
  flush_everything();
  tick(3);
  CAF_CHECK_EQUAL(rows(), 1u);
  restart(false);
  raise("k", arrival_ms);
  CAF_CHECK_EQUAL(rows(), 1u);
  pass_ms(1'000'000);
  raise("k", arrival_ms + 1'000);
  CAF_CHECK_EQUAL(rows(), 0u);
}

CAF_TEST(deleted records leave the disk below the watermark and not before) {
  write("k");
  write("k", true);
  write("other");
  pass_ms(1'000'000);
  tick(3);
  CAF_CHECK_EQUAL(rows(), 2u);
  raise("k", stamp / 1000);
  CAF_CHECK_EQUAL(rows(), 2u);
  raise("k", stamp / 1000 + 1'000);
  raise("other", now_ms());
  CAF_CHECK_EQUAL(rows(), 1u);
  CAF_CHECK_EQUAL(purged(), 1u);
  CAF_CHECK_EQUAL(read("other"), "v");
  CAF_CHECK_EQUAL(check_trees(core::slot_count - 1), 0u);
  CAF_CHECK_EQUAL(node->statistics.trees.records.load(), 1u);
  restart(true);
  CAF_CHECK_EQUAL(check_trees(core::slot_count - 1), 0u);
}

CAF_TEST(a delete beside a value that its writer had not seen stays) {
  write("k");
  seen = {};
  seen.add({77, 1});
  write("k", true);
  raise("k", now_ms() + 1'000);
  CAF_CHECK_EQUAL(rows(), 1u);
  CAF_CHECK_EQUAL(read("k"), "v ");
}

CAF_TEST(an expired value loses its bytes and later its record) {
  write("k", false, now_ms() + 1'000);
  write("later", false, now_ms() + 900'000);
  pass_ms(1'000 + delay_ms - 1);
  tick(3);
  CAF_CHECK_EQUAL(read("k"), "v");
  auto before = root(core::slot_of("k", false));
  pass_ms(1);
  tick(3);
  CAF_CHECK_EQUAL(read("k"), "");
  CAF_CHECK_EQUAL(read("later"), "v");
  CAF_CHECK_EQUAL(node->worker.counters.expired.load(), 1u);
  // Those that have not done so are equal.
  CAF_CHECK_EQUAL(root(core::slot_of("k", false)).sum, before.sum);
  pass_ms(1'000);
  raise("k", now_ms());
  CAF_CHECK_EQUAL(read("k"), "none");
}

CAF_TEST(what an emptied keyspace had leaves the disk) {
  write("k");
  write("l", false, 0, "lww");
  pass_ms(1);
  auto emptied_us = node->date_us();
  pass_ms(1);
  write("later");
  tick(3);
  CAF_CHECK_EQUAL(read("k"), "v");
  tell(shard, view_atom::value, next_view([&](core::epoch& e) {
         for (auto& ks : e.keyspaces)
           if (ks.name == "default")
             ks.emptied_us = emptied_us;
       }));
  // A put that knows of nothing replaces what does not count.
  ask({operation(replica_verb::put, "k", "new")});
  CAF_CHECK_EQUAL(read("k"), "new");
  tick(3);
  CAF_CHECK_EQUAL(read("later"), "v");
  CAF_CHECK_EQUAL(rows(), 3u);
  pass_ms(1);
  tell(shard, view_atom::value, next_view([&](core::epoch& e) {
         for (auto& ks : e.keyspaces)
           ks.emptied_us = node->date_us();
       }));
  pass_ms(1'000);
  raise("k", now_ms());
  raise("l", now_ms());
  raise("later", now_ms());
  CAF_CHECK_EQUAL(rows(), 0u);
}

CAF_TEST(no value is lost early to a clock that is ahead) {
  write("k", false, now_ms() + 1'000);
  node->machine_us = [this] {
    return now_us + 3'600'000'000;
  };
  // Not known yet, then one that differs, then a majority.
  for (core::member_index m : {0, 1, 2}) {
    if (m > 0) {
      node->cluster.clocks.measured(m, {0, 0});
    }
    node->cluster.clocks.judge({1, 2}, node->machine_ahead_us());
    tick(3);
    CAF_CHECK_EQUAL(read("k"), "v");
  }
  pass_ms(1'000 + delay_ms);
  tick(3);
  CAF_CHECK_EQUAL(read("k"), "");
}

CAF_TEST(what has been deleted before a start is found after it) {
  write("k");
  write("k", true);
  restart(true);
  raise("k", now_ms() + 1'000);
  CAF_CHECK_EQUAL(rows(), 0u);
}

CAF_TEST(a shard that has purged refuses what is older also after a crash) {
  write("k");
  write("k", true);
  raise("k", now_ms() + 1'000);
  for (auto crashed : {false, true}) {
    if (crashed) {
      flush_everything();
      restart(false);
      while (unready() > 0)
        tick();
    }
    bring("k");
    CAF_CHECK(refused(errc::outdated));
    bring("k", true);
    CAF_CHECK(asker.answers[0].kind == answer_kind::durable);
    CAF_CHECK_EQUAL(rows(), 0u);
  }
  CAF_CHECK_EQUAL(node->worker.counters.outdated.load(), 2u);
  // From an owner that is as far, it is what this one has lost.
  bring("k", false, now_ms() + 1'000);
  CAF_CHECK_EQUAL(read("k"), "old");
}

CAF_TEST(a purge that does not reach the disk takes its watermark along) {
  write("k");
  write("k", true);
  flush_everything();
  raise("k", now_ms() + 1'000);
  CAF_CHECK_EQUAL(rows(), 0u);
  restart(false);
  CAF_CHECK_EQUAL(rows(), 1u);
  bring("k");
  CAF_CHECK(asker.answers[0].kind == answer_kind::durable);
}

CAF_TEST(a disk that refuses purges is asked again) {
  write("k");
  write("k", true);
  engine->fail_commits(2);
  raise("k", now_ms() + 1'000);
  engine->fail_commits(0);
  tick(3);
  CAF_CHECK_EQUAL(rows(), 0u);
  CAF_CHECK_EQUAL(purged(), 1u);
}

CAF_TEST(a write after a purge is younger than what was purged) {
  write("k", false, 0, "lww");
  write("k", true, 0, "lww");
  auto deleted = stamp;
  raise("k", stamp / 1000 + 1'000);
  CAF_CHECK_EQUAL(rows(), 0u);
  // The clock is set back.
  now_us -= 50'000;
  seen = {};
  write("k", false, 0, "lww");
  CAF_CHECK(stamp > deleted);
}

CAF_TEST(a slot that this node is no home of any more has no watermark) {
  auto key = key_at_home("pair");
  auto slot = core::slot_of(key, false);
  tell(shard, watermark_list{{{keyspace("pair").group, slot, 5'000}}});
  CAF_CHECK_EQUAL(node->statistics.watermarks[0].slots.load(), 1u);
  CAF_CHECK_EQUAL(node->statistics.watermarks[0].oldest_ms.load(), 5'000u);
  auto next = next_view([](core::epoch& e) {
    for (auto i = 0; i < 40; ++i)
      e.members.push_back(make_member("new" + std::to_string(i)));
  });
  CAF_REQUIRE(!homes_of("pair", key).is_home(0));
  tell(shard, view_atom::value, next);
  CAF_CHECK_EQUAL(node->statistics.watermarks[0].slots.load(), 0u);
  // One that was on its way.
  tell(shard, watermark_list{{{keyspace("pair").group, slot, 6'000}}});
  CAF_CHECK_EQUAL(node->statistics.watermarks[0].slots.load(), 0u);
}

CAF_TEST(a slot that has gone while the shard was away has no watermark) {
  auto key = key_at_home("pair");
  write(key, true, 0, "pair");
  flush_everything();
  pass_ms(1'000);
  tell(shard, watermark_list{{{keyspace("pair").group,
                               core::slot_of(key, false), now_ms()}}});
  tick(5);
  CAF_REQUIRE_EQUAL(purged(), 1u);
  flush_everything();
  restart(true);
  CAF_CHECK_EQUAL(node->statistics.watermarks[0].slots.load(), 1u);
  node->replace_view(next_view([](core::epoch& e) {
    for (auto i = 0; i < 40; ++i)
      e.members.push_back(make_member("new" + std::to_string(i)));
  }));
  CAF_REQUIRE(!homes_of("pair", key).is_home(0));
  restart(true);
  CAF_CHECK_EQUAL(node->statistics.watermarks[0].slots.load(), 0u);
}

CAF_TEST(the age of the oldest hint is told once it outlives a crash) {
  auto told = [&] {
    return node->disk.oldest_hint_ms[0].load();
  };
  tick(2);
  CAF_CHECK_EQUAL(told(), now_ms());
  auto since = now_ms();
  auto op = operation(replica_verb::hint, "k", foreign({7, 1}));
  op.as<missed_write>().hint_for = view->at(1).id;
  ask({op});
  flush_everything();
  pass_ms(5'000);
  tick(2);
  CAF_CHECK_EQUAL(told(), since);
  auto reply
    = self->request(shard, caf::infinite,
                    hint_query{op.as<missed_write>().hint_for, {}, 1'000});
  sched.run();
  hint_page page;
  reply.receive(
    [&](hint_page& found) {
      page = std::move(found);
    },
    [&](const caf::error& err) {
      CAF_FAIL(sys.render(err));
    });
  CAF_REQUIRE_EQUAL(page.rows.size(), 1u);
  tell(shard, hint_removal{op.as<missed_write>().hint_for,
                           {{page.rows[0].row, page.rows[0].version}}});
  tick(5);
  CAF_CHECK_EQUAL(told(), since);
  flush_everything();
  tick(2);
  CAF_CHECK_EQUAL(told(), now_ms());
}

CAF_TEST(a slot that has gone is gone once its disk says so) {
  auto key = key_elsewhere("pair");
  ask({operation(replica_verb::put, key, "v", "pair")});
  flush_all();
  const auto& ks = *view->find_keyspace("pair");
  auto is_gone = [&] {
    auto reply
      = self->request(shard, caf::infinite,
                      slot_removal{ks.group, core::slot_of(key, ks.hash_tags)});
    sched.run();
    auto result = false;
    reply.receive(
      [&](bool gone) {
        result = gone;
      },
      [&](const caf::error& err) {
        CAF_FAIL(sys.render(err));
      });
    return result;
  };
  CAF_CHECK(!is_gone());
  // A crash would bring it back.
  CAF_CHECK(!is_gone());
  flush_all();
  CAF_CHECK(is_gone());
}

CAF_TEST(a deleted key with an expiry time needs a second watermark) {
  auto payload = core::encode_expiry(now_ms() + 1'000'000);
  core::record deleted;
  deleted.seen.advance({77, 1});
  deleted.siblings.push_back(
    {{77, 1}, now_us, 0, {}, true, payload, {}, core::entry_kind::expiry});
  std::string bytes;
  core::encode(deleted, bytes);
  ask({operation(replica_verb::write, "k", bytes)});
  CAF_CHECK_EQUAL(read("k"), payload);
  pass_ms(10'000);
  lag_ms = 2'000;
  raise("k", now_ms() - 5'000);
  CAF_CHECK_EQUAL(read("k"), "");
  // This proof may have compared the replicas before the change.
  raise("k", now_ms() - lag_ms);
  CAF_CHECK_EQUAL(rows(), 1u);
  CAF_CHECK_EQUAL(check_trees(core::slot_count - 1), 0u);
  pass_ms(1'000);
  raise("k", now_ms() - lag_ms);
  CAF_CHECK_EQUAL(rows(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_purge_test
