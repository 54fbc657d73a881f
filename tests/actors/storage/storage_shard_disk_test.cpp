// A storage shard over sorted runs: operations that wait for a disk read or for
// compaction.

#define CAF_SUITE actors.storage_shard_disk

#include "covey/actors/storage/shard_versions.hpp"
#include "covey/actors/storage/slot_remover.hpp"
#include "covey/core/leaderless/quorums/scan_page.hpp"
#include "covey/tests/actors/storage/shard_fixture.hpp"

#include <deque>
#include <functional>
#include <memory>

namespace storage_shard_disk_test {

using namespace covey;

namespace {

using id_list = std::vector<uint64_t>;

/// A disk reader that executes a query only when the test says so.
struct slow_disk {
  disk_reader_state reader;
  std::deque<std::function<void()>> open;
  std::vector<keys_query> key_queries;
  std::vector<range_query> range_queries;
  caf::actor handle;
};

using slow_reader_actor = disk_reader_actor::extend<caf::reacts_to<go_atom>>;

slow_reader_actor::behavior_type slow_reader(slow_reader_actor::pointer self,
                                             slow_disk* disk) {
  auto later = [self, disk](auto read) {
    auto promise = self->make_response_promise<decltype(read())>();
    disk->open.emplace_back([promise, read]() mutable {
      promise.deliver(read());
    });
    return promise;
  };
  return {
    [disk, later](const keys_query& query) {
      disk->key_queries.push_back(query);
      return later([disk, query] {
        return disk->reader.read(query);
      });
    },
    [disk, later](const range_query& query) {
      disk->range_queries.push_back(query);
      return later([disk, query] {
        return disk->reader.read(query);
      });
    },
    [disk, later](const page_query& query) {
      return later([disk, query] {
        return read_page(*disk->reader.session, query);
      });
    },
    [disk, later](storage::table_id table, const versions_query& query) {
      return later([disk, table, query] {
        return read_versions(*disk->reader.session, table, query);
      });
    },
    [disk](go_atom) {
      auto answer = std::move(disk->open.front());
      disk->open.pop_front();
      answer();
    },
  };
}

struct fixture : test::shard_fixture {
  fixture() {
    restart();
  }

  /// With sorted runs, in which every key that starts with "cold" is a miss.
  void restart() {
    crash();
    engine = std::make_unique<storage::memory_engine>(disk);
    config.engine = engine.get();
    engine->simulate({[](std::string_view key) {
                        storage::record_position at;
                        storage::parse_record_key(key, at);
                        return at.key.substr(0, 4) == "cold";
                      },
                      [this] {
                        return pace;
                      }});
    readers.keys = {connect(first), connect(second)};
    readers.ranges = connect(ranges);
    spawn_shard();
  }
  disk_reader_actor connect(slow_disk& x) {
    x.reader.node = node;
    x.reader.session = engine->open_session();
    auto handle = keep(sys.spawn(slow_reader, &x));
    x.handle = caf::actor_cast<caf::actor>(handle);
    return handle;
  }
  void finish(slow_disk& x) {
    CAF_REQUIRE(!x.open.empty());
    tell(x.handle, go_atom::value);
  }
  void finish_all() {
    while (!first.open.empty() || !second.open.empty() || !ranges.open.empty())
      for (auto* x : {&first, &second, &ranges})
        if (!x->open.empty())
          finish(*x);
  }
  replica_op get(const std::string& key) {
    return operation(replica_verb::read, key);
  }
  replica_op set(const std::string& key, const std::string& value = "v") {
    return operation(replica_verb::put, key, value);
  }
  replica_op scan() {
    auto op = operation(replica_verb::scan, "");
    op.slot = 0;
    op.as<replica_scan>().last_slot = core::slot_count - 1;
    op.as<replica_scan>().max_bytes = 1 << 20;
    return op;
  }
  id_list answered() const {
    id_list result;
    for (const auto& answer : asker.answers)
      result.push_back(answer.id);
    return result;
  }
  /// Gives the slot of a key in the keyspace "pair" to other nodes.
  void move_away(const std::string& key) {
    for (int i = 4; homes_of("pair", key).is_home(node->self); ++i)
      next_view([i](core::epoch& next) {
        next.members.push_back(make_member("n" + std::to_string(i)));
      });
    tell(shard, view_atom::value, view);
  }
  std::string cold_key_at_home() const {
    for (int i = 0;; ++i)
      if (auto key = "cold" + std::to_string(i);
          homes_of("pair", key).is_home(node->self))
        return key;
  }
  /// The result is set once the shard has responded.
  template <class Result, class Query>
  std::shared_ptr<std::optional<Result>> query(Query what) {
    auto result = std::make_shared<std::optional<Result>>();
    sys.spawn([this, result, what](caf::event_based_actor* sender) {
      sender->request(shard, caf::infinite, what).then([result](Result x) {
        *result = std::move(x);
      });
    });
    sched.run();
    return result;
  }
  /// Stores a tombstone that the sweeper may purge.
  void add_purgeable(const std::string& key) {
    auto op = set(key);
    op.as<replica_put>().tombstone = true;
    ask({op});
    tell(shard, watermark_list{{{keyspace("default").group, op.slot,
                                 now_us / 1000 + 1'000}}});
  }
  const node_counters& counters() const {
    return node->worker.counters;
  }

  storage::write_pace pace;
  slow_disk first;
  slow_disk second;
  slow_disk ranges;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(storage_shard_disk_tests, fixture)

CAF_TEST(a miss delays only the operations on its key) {
  auto cold = get("cold");
  auto hot_put = set("hot");
  auto hot_get = get("hot");
  ask({cold, hot_put, hot_get});
  CAF_CHECK_EQUAL(answered(), (id_list{hot_put.id, hot_get.id}));
  CAF_CHECK_EQUAL(counters().shard_waiting, 1u);
  pass_ms(7);
  finish(first);
  CAF_CHECK_EQUAL(answered(), (id_list{hot_put.id, hot_get.id, cold.id}));
  CAF_CHECK(first.open.empty());
  CAF_CHECK_EQUAL(counters().shard_waiting, 0u);
  CAF_CHECK_EQUAL(counters().disk_waits, 1u);
  CAF_CHECK_EQUAL(counters().disk_wait_us, 7'000u);
}

CAF_TEST(operations on a key keep their order and share one read) {
  auto write = set("cold", "old");
  auto hint = operation(replica_verb::hint, "cold");
  hint.as<missed_write>().hint_for = view->at(1).id;
  auto overwrite = set("cold", "new");
  overwrite.as<replica_put>().replaces = true;
  auto last = get("cold");
  for (const auto& op : {write, hint, overwrite, last})
    ask({op});
  CAF_CHECK_EQUAL(counters().hints_stored, 0u);
  CAF_CHECK(second.open.empty());
  finish(first);
  CAF_REQUIRE_EQUAL(answered(), (id_list{write.id, overwrite.id, last.id}));
  auto record = core::decode_record(asker.answers[2].bytes).value();
  CAF_REQUIRE_EQUAL(record.siblings.size(), 1u);
  CAF_CHECK_EQUAL(record.siblings[0].value, "new");
  CAF_CHECK_EQUAL(counters().hints_stored, 1u);
}

CAF_TEST(a slow read does not delay other readers and neither does a scan) {
  put("hot");
  auto slow = get("cold1");
  auto fast = get("cold2");
  ask({scan(), slow, fast});
  finish(second);
  CAF_CHECK_EQUAL(answered(), id_list{fast.id});
}

CAF_TEST(keys go to readers in batches and the unread rest goes again) {
  std::vector<replica_op> ops;
  ops.reserve(100);
  for (int i = 0; i < 100; ++i)
    ops.push_back(get("cold" + std::to_string(i)));
  first.reader.config.turn_us = 0;
  ask(ops);
  CAF_CHECK_EQUAL(first.key_queries.at(0).keys.size(), 50u);
  finish(first);
  CAF_CHECK_EQUAL(answered(), id_list{ops[0].id});
  finish_all();
  CAF_CHECK_EQUAL(answered().size(), 100u);
}

CAF_TEST(too many parked operations or bytes are an overload) {
  config.max_waiting = 2;
  config.max_waiting_bytes = 1'000;
  restart();
  ask({get("cold1"), get("cold1"), get("cold2")});
  CAF_CHECK(refused(errc::overloaded));
  CAF_CHECK_EQUAL(read("hot"), "none");
  finish_all();
  ask({set("cold1", std::string(1'000, 'v')), get("cold2")});
  CAF_CHECK(refused(errc::overloaded));
  CAF_CHECK_EQUAL(counters().shard_waits_refused, 2u);
}

CAF_TEST(a parked operation expires while the disk hangs) {
  ask({set("cold")});
  pass_ms(1'001);
  tell(shard, tick_atom::value);
  CAF_CHECK(refused(errc::deadline_expired));
  finish_all();
  CAF_CHECK_EQUAL(asker.answers.size(), 1u);
  CAF_CHECK_EQUAL(counters().shard_waiting, 0u);
}

CAF_TEST(waiting operations are stale once their slot has moved) {
  auto key = cold_key_at_home();
  ask({operation(replica_verb::put, key_at_home("pair"), "v", "pair")});
  auto page = scan();
  page.keyspace = keyspace("pair").id;
  ask({page});
  ask({operation(replica_verb::write, key, foreign({7, 1}), "pair"),
       operation(replica_verb::read, key, "", "pair")});
  pace.stopped = true;
  ask({operation(replica_verb::put, key, "v", "pair")});
  move_away(key);
  pace.stopped = false;
  finish_all();
  CAF_REQUIRE_EQUAL(asker.answers.size(), 4u);
  for (const auto& answer : asker.answers)
    CAF_CHECK_EQUAL(answer.code, errc::stale_epoch);
}

CAF_TEST(a scan runs on the reader after the parked writes before it) {
  ask({set("cold"), scan()});
  CAF_CHECK(ranges.open.empty());
  pass_ms(1);
  ask({set("cold later")});
  finish(first);
  finish(ranges);
  auto page = core::decode_page(asker.answers.back().bytes).value();
  CAF_REQUIRE_EQUAL(page.rows.size(), 1u);
  CAF_CHECK_EQUAL(page.rows[0].first, "cold");
}

CAF_TEST(a scan of empty slots needs no reader) {
  ask({scan(), scan()});
  CAF_CHECK_EQUAL(asker.answers.size(), 2u);
  CAF_CHECK(ranges.open.empty());
}

CAF_TEST(a drain rejects everything that waits) {
  ask({set("cold"), scan()});
  pace.stopped = true;
  ask({set("hot")});
  CAF_CHECK(drain());
  finish_all();
  CAF_REQUIRE_EQUAL(asker.answers.size(), 3u);
  for (const auto& answer : asker.answers)
    CAF_CHECK_EQUAL(answer.code, errc::shutting_down);
  CAF_CHECK_EQUAL(engine->unflushed(), 0u);
}

CAF_TEST(writes follow the pace in order while reads go on) {
  pace.bytes_per_second = 7'000;
  std::vector<replica_op> ops;
  id_list ids;
  for (const auto* key : {"a", "b", "c"}) {
    ops.push_back(set(key, std::string(2'000, 'v')));
    ids.push_back(ops.back().id);
  }
  auto reading = get("c");
  ops.push_back(reading);
  ask(ops);
  CAF_CHECK_EQUAL(answered(), (id_list{ids[0], reading.id}));
  asker.answers.clear();
  pass_ms(100);
  CAF_CHECK(asker.answers.empty());
  pass_ms(100);
  CAF_CHECK_EQUAL(answered(), id_list{ids[1]});
  pass_ms(300);
  CAF_CHECK_EQUAL(answered(), (id_list{ids[1], ids[2]}));
  CAF_CHECK_EQUAL(counters().held_writes, 2u);
}

CAF_TEST(held writes are limited and obey their deadlines) {
  config.max_waiting = 1;
  restart();
  pace.stopped = true;
  ask({set("a"), set("b")});
  CAF_CHECK(refused(errc::overloaded));
  asker.answers.clear();
  pass_ms(1'001);
  tell(shard, tick_atom::value);
  CAF_CHECK(refused(errc::deadline_expired));
}

CAF_TEST(a write that is fetched during a stop stays ahead of later ones) {
  auto early = set("cold");
  auto late = set("cold");
  ask({early});
  pace.stopped = true;
  ask({late});
  finish_all();
  CAF_CHECK(asker.answers.empty());
  pace.stopped = false;
  pass_ms(2);
  finish_all();
  CAF_CHECK_EQUAL(answered(), (id_list{early.id, late.id}));
}

CAF_TEST(a full disk is reported at once even during a stop) {
  engine->set_disk_full(true);
  tell(shard, tick_atom::value);
  pace.stopped = true;
  ask({set("k")});
  CAF_CHECK(refused(errc::disk_full));
}

CAF_TEST(the sweeper waits for the reader and yields to the pace) {
  add_purgeable("k");
  pace.stopped = true;
  tell(shard, tick_atom::value);
  finish_all();
  pace.stopped = false;
  tell(shard, tick_atom::value);
  tell(shard, tick_atom::value);
  CAF_CHECK_EQUAL(ranges.open.size(), 1u);
  CAF_CHECK_EQUAL(counters().purged, 0u);
  finish(ranges);
  CAF_CHECK_EQUAL(counters().purged, 1u);
}

CAF_TEST(a slot is deleted without scanning deleted rows again) {
  auto op = operation(replica_verb::write, key_elsewhere("pair"),
                      foreign({7, 1}), "pair");
  for (size_t i = 0; i <= slot_remover::rows_per_step; ++i) {
    op.key = "k" + std::to_string(i);
    ask({op});
  }
  slot_removal slot{keyspace("pair").group, op.slot};
  pace.stopped = true;
  CAF_CHECK(*query<bool>(slot) == false);
  pace.stopped = false;
  for (int step = 0; step < 2; ++step) {
    auto done = query<bool>(slot);
    CAF_CHECK(!*done);
    finish(ranges);
    CAF_CHECK(*done == false);
  }
  flush_all();
  CAF_CHECK(*query<bool>(slot) == true);
  CAF_REQUIRE_EQUAL(ranges.range_queries.size(), 2u);
  CAF_CHECK(ranges.range_queries[0].ranges.at(0).first
            < ranges.range_queries[1].ranges.at(0).first);
}

CAF_TEST(versions come from the reader and wait for the flush) {
  versions_query wanted;
  wanted.group = keyspace("default").group;
  wanted.slot = get("k").slot;
  wanted.leaves = {0};
  auto page = query<versions_page>(wanted);
  put("k");
  finish(ranges);
  CAF_CHECK(!*page);
  flush_all();
  CAF_CHECK_EQUAL(page->value().keys.size(), 1u);
}

CAF_TEST(the reader fetches hints and their records first) {
  auto op = set("k");
  op.as<replica_put>().absent = {view->at(1).id};
  ask({op});
  auto page = query<hint_page>(hint_query{view->at(1).id, "", 1 << 20});
  CAF_CHECK(!*page);
  // Only a reader that reads the record takes this failure from the shard.
  engine->fail_reads(1);
  finish(ranges);
  CAF_CHECK_EQUAL(page->value().rows.size(), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_disk_test
