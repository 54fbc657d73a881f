// Sorted runs on real files, while flushes and merges are running.

#define CAF_SUITE storage.sorted_runs

#include "covey/storage/layout.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/tests/storage/every_engine.hpp"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <map>
#include <random>
#include <thread>

namespace sorted_runs_test {

using namespace covey::storage;
using namespace covey::storage::test;

namespace {

using model = std::map<std::string, std::string>;

struct fixture {
  fixture() {
    options.directory = directory.path() + "/store";
    options.min_free_mb = 0;
    options.memtable_kb = 256;
  }

  void open() {
    writer.reset();
    store.reset();
    failure error;
    store = open_wiredtiger(options, error);
    CAF_REQUIRE_EQUAL(error.text, "");
    writer = store->open_session();
  }

  /// Opens the store with only this part of its reserve free.
  void open_full(uint64_t percent) {
    auto free_mb = std::filesystem::space(directory.path()).available >> 20;
    options.min_free_mb = free_mb * 100 / percent;
    open();
    CAF_REQUIRE(store->disk_is_full());
  }

  uint64_t figure(const std::string& name) {
    for (const auto& entry : store->read_statistics())
      if (entry.first == name)
        return entry.second;
    CAF_FAIL("no statistic " << name);
  }

  template <class Condition>
  void wait_until(const Condition& holds) {
    for (int i = 0; i < 6000 && !holds(); ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds{10});
    CAF_REQUIRE(holds());
  }

  /// Of the files whose names begin with `prefix`.
  uint64_t file_bytes(const std::string& prefix) const {
    uint64_t result = 0;
    std::error_code gone;
    for (const auto& entry :
         std::filesystem::directory_iterator{options.directory})
      if (entry.path().filename().string().rfind(prefix, 0) == 0) {
        auto size = entry.file_size(gone);
        result += gone ? 0 : size;
      }
    return result;
  }

  static std::string key(uint64_t number) {
    return "key" + std::to_string(number);
  }

  /// Writes keys `first` to `last` - 1, or removes them if `size` is zero.
  void fill(uint64_t first, uint64_t last, size_t size) {
    for (auto i = first; i < last;) {
      writer->begin();
      writer->make_room();
      for (auto end = std::min(last, i + 20); i < end; ++i)
        if (size == 0) {
          writer->remove(0, key(i));
          expected.erase(key(i));
        } else {
          writer->put(0, key(i), expected[key(i)] = std::string(size, 'v'));
        }
      CAF_REQUIRE(writer->commit() == status::ok);
    }
  }

  void random_transaction(std::mt19937_64& random) {
    std::map<std::string, std::optional<std::string>> changes;
    writer->begin();
    writer->make_room();
    for (auto count = random() % 20; count > 0; --count) {
      auto name = key(random() % 5000);
      auto& change = changes[name];
      change.reset();
      if (random() % 4 != 0)
        change = std::to_string(random())
                 + std::string(random() % (random() % 50 ? 300 : 9000), 'v');
      change ? writer->put(0, name, *change) : writer->remove(0, name);
      CAF_REQUIRE(read(*writer, 0, name) == change.value_or("<not_found>"));
    }
    if (random() % 10 == 0)
      return writer->rollback();
    CAF_REQUIRE(writer->commit() == status::ok);
    for (const auto& [name, value] : changes)
      if (value)
        expected[name] = *value;
      else
        expected.erase(name);
  }

  void check_random_reads(std::mt19937_64& random) {
    auto name = key(random() % 5000);
    auto found = expected.lower_bound(name);
    auto present = found != expected.end() && found->first == name;
    CAF_REQUIRE(read(*writer, 0, name)
                == (present ? found->second : "<not_found>"));
    auto end = name + "5";
    CAF_REQUIRE(scan(*writer, 0, name, end)
                == rows(found, expected.lower_bound(end)));
  }

  void check_everything() {
    CAF_REQUIRE(scan(*writer, 0, "", "")
                == rows(expected.begin(), expected.end()));
  }

  temporary_directory directory;
  wiredtiger_options options;
  std::unique_ptr<engine> store;
  std::unique_ptr<session> writer;
  model expected;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(sorted_runs_tests, fixture)

CAF_TEST(random transactions agree with a map across merges and restarts) {
  std::mt19937_64 random{1};
  uint64_t merges = 0;
  for (int round = 0; round < 6; ++round) {
    open();
    check_everything();
    for (int i = 0; i < 1000; ++i) {
      random_transaction(random);
      check_random_reads(random);
    }
    check_everything();
    merges += figure("merges");
  }
  CAF_CHECK(merges > 0);
}

CAF_TEST(a scan sees one commit however many flushes pass meanwhile) {
  open();
  fill(0, 500, 100);
  auto reader = store->open_session();
  auto before = expected;
  model seen;
  auto visit = [&](std::string_view name, std::string_view value) {
    if (seen.empty())
      for (size_t size = 200; size < 1000; size += 50)
        fill(0, 600, size);
    seen.emplace(name, value);
    return true;
  };
  CAF_CHECK(reader->scan(0, "", "", visit) == status::ok);
  CAF_CHECK(figure("memtable_flushes") > 4);
  CAF_CHECK(seen == before);
}

CAF_TEST(another thread never misses a row during flushes and merges) {
  open();
  fill(0, 1000, 100);
  std::atomic<bool> stop{false};
  std::atomic<int> wrong{0};
  std::thread thread{[&] {
    auto reader = store->open_session();
    for (uint64_t i = 0; !stop; ++i) {
      wrong += read(*reader, 0, key(i % 1000)).front() != 'v';
      size_t count = 0;
      reader->scan(0, "key10", "key11", [&count](auto, auto) {
        return ++count > 0;
      });
      wrong += count != 11;
    }
  }};
  for (size_t size = 100; size < 1000; size += 50)
    fill(0, 1000, size);
  stop = true;
  thread.join();
  CAF_CHECK_EQUAL(wrong.load(), 0);
}

CAF_TEST(a read by another session brings a row into memory) {
  open();
  fill(0, 5000, 200);
  wait_until([this] {
    return figure("memtable_bytes") < options.memtable_kb << 10;
  });
  options.compacts = false;
  open();
  CAF_CHECK(writer->needs_disk(0, key(0)));
  CAF_CHECK_EQUAL(read(*store->open_session(), 0, key(0)), expected[key(0)]);
  CAF_CHECK(!writer->needs_disk(0, key(0)));
  write(*writer, 0, key(1), "new");
  CAF_CHECK(!writer->needs_disk(0, key(1)));
  int absent_but_read = 0;
  for (uint64_t i = 5000; i < 6000; ++i)
    absent_but_read += writer->needs_disk(0, key(i));
  CAF_CHECK_LESS(absent_but_read, 60);
}

CAF_TEST(a session follows a new memtable while an old view is still read) {
  open();
  fill(0, 1, 10);
  auto reader = store->open_session();
  CAF_CHECK_EQUAL(read(*reader, 0, key(0)), expected[key(0)]);
  store->open_session()->scan(0, "", "", [&](auto, auto) {
    fill(1, 1000, 1000);
    fill(0, 1, 20);
    CAF_CHECK_EQUAL(read(*reader, 0, key(0)), expected[key(0)]);
    return false;
  });
}

CAF_TEST(a node with many workers compacts all shards with several threads) {
  options.shards = 3;
  options.workers = 8;
  open();
  size_t flush_threads = 0;
  wait_until([&flush_threads] {
    flush_threads = 0;
    for (const auto& task :
         std::filesystem::directory_iterator{"/proc/self/task"}) {
      std::string name;
      std::ifstream{task.path() / "comm"} >> name;
      flush_threads += name == "covey.flush";
    }
    return flush_threads >= 3;
  });
  // The third is for the rows of partitions.
  CAF_CHECK_EQUAL(flush_threads, 3U);
  for (table_id table = 0; table < options.shards; ++table)
    write(*writer, table, key(0), std::string(300 << 10, 'v'));
  wait_until([this] {
    return figure("memtable_flushes") == options.shards;
  });
}

CAF_TEST(a shard has a memtable of 16 MB unless the cache is too small) {
  auto memtable_mb = [](uint64_t cache_mb, uint32_t shards) {
    wiredtiger_options x;
    x.cache_mb = cache_mb;
    x.shards = shards;
    return memtable_limit(x) >> 20;
  };
  CAF_CHECK_EQUAL(memtable_mb(192, 1), 32U);
  CAF_CHECK_EQUAL(memtable_mb(192, 5), 16U);
  CAF_CHECK_EQUAL(memtable_mb(1152, 32), 16U);
  CAF_CHECK_EQUAL(memtable_mb(192, 32), 3U);
  CAF_CHECK_EQUAL(memtable_mb(48, 1), 8U);
}

CAF_TEST(writes are stopped when the memtable cannot be flushed) {
  options.compacts = false;
  open();
  CAF_CHECK(!writer->pace(0).stopped && writer->pace(0).bytes_per_second == 0);
  fill(0, 180, 1000);
  CAF_CHECK(!writer->pace(0).stopped && writer->pace(0).bytes_per_second > 0);
  fill(180, 300, 1000);
  CAF_CHECK(writer->pace(0).stopped);
  options.compacts = true;
  open();
  wait_until([this] {
    return !writer->pace(0).stopped;
  });
  check_everything();
}

CAF_TEST(rolled back deletions do not prevent a flush) {
  open();
  fill(0, 1, 100'000);
  for (int i = 0; i < 10; ++i) {
    writer->begin();
    writer->remove(0, key(0));
    writer->rollback();
  }
  fill(1, 200, 1000);
  wait_until([this] {
    return figure("memtable_flushes") + figure("compaction_failures") > 0;
  });
  CAF_CHECK_EQUAL(figure("compaction_failures"), 0u);
}

CAF_TEST(disk space comes back after deletions that do not fill a memtable) {
  open();
  fill(0, 1000, 10'000);
  wait_until([this] {
    return file_bytes("run.") > 9'000'000;
  });
  fill(50, 1000, 0);
  wait_until([this] {
    return file_bytes("run.") < 2'000'000;
  });
  CAF_CHECK_LESS(figure("table_bytes"), 2'000'000u);
  open();
  check_everything();
}

CAF_TEST(a full disk gets back the space of a few deletions) {
  // One run, so that no merge changes the size.
  options.memtable_kb = 9'000;
  open();
  fill(0, 1000, 10'000);
  wait_until([this] {
    return figure("memtable_flushes") > 0;
  });
  open_full(70);
  CAF_CHECK(!store->reserve_is_low());
  auto before = figure("table_bytes");
  fill(0, 70, 0);
  wait_until([&] {
    return figure("table_bytes") < before - 400'000;
  });
  open();
  check_everything();
}

CAF_TEST(random transactions agree with a map on a full disk) {
  std::mt19937_64 random{3};
  for (int round = 0; round < 3; ++round) {
    open_full(70);
    check_everything();
    for (int i = 0; i < 1000; ++i) {
      random_transaction(random);
      check_random_reads(random);
    }
    wait_until([this] {
      return figure("merged_bytes") > 0;
    });
    check_everything();
  }
}

CAF_TEST(a small row is read without its large neighbour and that only once) {
  open();
  for (uint64_t i = 10; i < 50; ++i)
    fill(i, i + 1, i % 2 == 0 ? 6 : 500'000);
  wait_until([this] {
    return figure("memtable_bytes") < options.memtable_kb << 10;
  });
  options.compacts = false;
  open();
  auto before = figure("disk_read_bytes");
  for (uint64_t i = 10; i < 50; i += 2)
    CAF_CHECK_EQUAL(read(*writer, 0, key(i)), expected[key(i)]);
  CAF_CHECK_LESS(figure("disk_read_bytes") - before, 400'000u);
  CAF_CHECK(read(*store->open_session(), 0, key(11)) == expected[key(11)]);
  CAF_CHECK(!writer->needs_disk(0, key(11)));
  CAF_CHECK(read(*writer, 0, key(11)) == expected[key(11)]);
}

CAF_TEST(a manifest that breaks an invariant is reported as damage) {
  open();
  write(*writer, system_table, manifest_row(0), std::string{"\1\0\0", 3});
  writer.reset();
  store.reset();
  failure error;
  CAF_CHECK(open_wiredtiger(options, error) == nullptr);
  CAF_CHECK(error.kind == failure_kind::damage);
}

CAF_TEST(the tree of the Raft logs shrinks after deletions too) {
  options.checkpoint_interval_s = 1;
  open();
  CAF_REQUIRE(store->add_partition_tables() == status::ok);
  const std::string value(10'000, 'v');
  for (uint64_t i = 1000; i < 4000; ++i)
    write(*writer, partition_log_table, key(i), value);
  store->checkpoint();
  CAF_CHECK(file_bytes("raft.") > 30'000'000);
  writer->begin();
  for (uint64_t i = 1000; i < 4000; ++i)
    if (i % 100 != 99)
      writer->remove(partition_log_table, key(i));
  CAF_REQUIRE(writer->commit() == status::ok);
  wait_until([this] {
    return file_bytes("raft.") < 18'000'000;
  });
  CAF_CHECK_EQUAL(scan(*writer, partition_log_table, "", "").size(), 30u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace sorted_runs_test
