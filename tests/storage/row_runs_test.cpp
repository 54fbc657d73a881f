// The rows of the partitions, in sorted runs on real files.

#define CAF_SUITE storage.row_runs

#include "covey/core/runs/empty_ranges.hpp"
#include "covey/storage/partitions/upkeep_step.hpp"
#include "covey/tests/storage/every_engine.hpp"

#include <fstream>
#include <map>
#include <optional>
#include <random>
#include <set>

namespace row_runs_test {

using namespace covey::storage;
using namespace covey::storage::test;

namespace {

constexpr auto table = partition_rows_table;
constexpr uint64_t keys = 4000;

struct fixture {
  using changes = std::map<std::string, std::optional<std::string>>;

  fixture() {
    options.directory = directory / "store";
    options.min_free_mb = 0;
    options.log_file_mb = 1;
    options.memtable_kb = 512;
    options.log = [](const std::string&, bool) {};
    open();
    changes all;
    for (uint64_t i = 0; i < keys; ++i)
      all[key(i)] = std::string(700, 'v');
    commit(all);
    CAF_REQUIRE(writer->save_unlogged_rows() == status::ok);
  }

  void open() {
    writer.reset();
    store.reset();
    failure error;
    store = open_wiredtiger(options, error);
    CAF_REQUIRE_EQUAL(error.text, "");
    CAF_REQUIRE(store->add_partition_tables() == status::ok);
    writer = store->open_partition_session();
  }

  static std::string key(uint64_t number) {
    return std::to_string(10'000 + number);
  }

  void commit(const changes& all, bool skips_log = false) {
    writer->begin();
    writer->make_room();
    if (skips_log)
      writer->skip_log();
    for (const auto& [name, value] : all)
      if (value) {
        writer->put(table, name, expected[name] = *value);
      } else {
        writer->remove(table, name);
        expected.erase(name);
      }
    CAF_REQUIRE(writer->commit() == status::ok);
  }

  /// Scatters some changes, and sometimes deletes a range.
  void change_rows() {
    changes all;
    for (int i = 0; i < 20; ++i)
      all[key(random() % keys)]
        = std::string(random() % 900, static_cast<char>(random()));
    for (auto i = random() % keys, end = i + random() % 3 * 40; i < end; ++i)
      all[key(i)].reset();
    commit(all);
  }

  void check_reads() {
    auto first = random() % keys;
    auto from = key(first);
    auto to = key(first + random() % 150);
    auto found = expected.find(from);
    CAF_REQUIRE(read(*writer, table, from)
                == (found != expected.end() ? found->second : "<not_found>"));
    check_scans(from, to);
  }

  void check_scans(const std::string& from, const std::string& to) {
    rows wanted{expected.lower_bound(from), expected.lower_bound(to)};
    CAF_REQUIRE(scan(*writer, table, from, to) == wanted);
    rows reversed;
    writer->scan_backwards(table, from, to, [&](auto name, auto value) {
      reversed.emplace_back(name, value);
      return true;
    });
    CAF_REQUIRE(reversed == rows(wanted.rbegin(), wanted.rend()));
  }

  bool has_all_rows() {
    return scan(*writer, table, "", "")
           == rows(expected.begin(), expected.end());
  }

  uint64_t figure(const std::string& name) {
    for (const auto& entry : store->read_statistics())
      if (entry.first == name)
        return entry.second;
    CAF_FAIL("no statistic " << name);
  }

  temporary_directory directory;
  wiredtiger_options options;
  std::unique_ptr<engine> store;
  std::unique_ptr<session> writer;
  std::map<std::string, std::string> expected;
  std::mt19937_64 random{62};
};

} // namespace

CAF_TEST(an empty range never hides a row) {
  std::mt19937_64 random{5};
  auto any_key = [&] {
    return std::to_string(random() % 90);
  };
  covey::core::runs::empty_ranges ranges;
  std::set<std::string> stored;
  for (int i = 0; i < 5000; ++i) {
    auto from = any_key();
    auto to = any_key();
    if (random() % 4 != 0) {
      ranges.note_row(*stored.insert(from).first);
    } else if (from < to) {
      stored.erase(stored.lower_bound(from), stored.lower_bound(to));
      ranges.add(from, to);
      CAF_REQUIRE(ranges.skip(from) >= to && ranges.skip_back(to) <= from);
    }
    CAF_REQUIRE(stored.lower_bound(std::string{ranges.skip(to)})
                == stored.lower_bound(to));
    CAF_REQUIRE(stored.lower_bound(std::string{ranges.skip_back(to)})
                == stored.lower_bound(to));
  }
}

CAF_TEST_FIXTURE_SCOPE(row_runs, fixture)

CAF_TEST(reads are exact while rows change) {
  for (int i = 0; i < 300; ++i) {
    change_rows();
    check_reads();
  }
  open();
  CAF_CHECK(has_all_rows());
}

CAF_TEST(unlogged rows last once they are saved and hide no logged ones) {
  commit({{"saved", "1"}}, true);
  CAF_REQUIRE(writer->save_unlogged_rows() == status::ok);
  commit({{"lost", "1"}}, true);
  expected.erase("lost");
  for (const auto* value : {"1", "2", "3"}) {
    commit({{"logged", value}, {value, value}});
    open();
    CAF_CHECK(has_all_rows());
  }
}

CAF_TEST(a write out whose flush fails does not write its rows again) {
  options.compacts = false;
  options.memtable_kb = 16 << 10;
  open();
  auto applied = std::make_shared<memtable>(1 << 20);
  applied->write({"large", std::string(600 << 10, 'v'), false});
  applied->commit();
  upkeep_step step;
  step.rows = applied;
  step.cache = std::make_shared<shared_row_cache>(1024);
  step.is_wanted = [](std::string_view) {
    return true;
  };
  step.max_rows = 10;
  upkeep_fence fence;
  step.run(*writer, fence);
  auto before = figure("memtable_bytes");
  step.run(*writer, fence);
  CAF_CHECK(step.outcome == status::failed && step.rows == applied);
  CAF_CHECK_EQUAL(figure("memtable_bytes"), before);
}

CAF_TEST(a queue that is emptied before a flush leaves no markers) {
  CAF_REQUIRE(writer->save_unlogged_rows() == status::ok);
  auto before = figure("memtable_bytes");
  changes popped;
  for (uint64_t i = keys; i < 2 * keys; ++i)
    popped[key(i + 100)].reset();
  commit(popped);
  CAF_CHECK_LESS(figure("memtable_bytes"), before + 10'000);
}

CAF_TEST(a scan finds a row among the markers that an earlier one has passed) {
  changes popped;
  for (uint64_t i = 0; i < 500; ++i)
    popped[key(i)].reset();
  commit(popped);
  CAF_CHECK(has_all_rows());
  commit({{key(250), "pushed"}});
  CAF_CHECK(has_all_rows());
}

CAF_TEST(scans in both directions cross long gaps and find rows added there) {
  changes removed;
  for (uint64_t i = 0; i < keys; ++i)
    removed[key(i)] = i % 900 == 5 ? std::optional{"kept"} : std::nullopt;
  commit(removed);
  for (uint64_t added : {261, 500, 649, 3999}) {
    for (auto pass = 0; pass < 2; ++pass)
      check_scans(key(0), key(keys));
    commit({{key(added), "added"}});
  }
  CAF_CHECK(has_all_rows());
}

CAF_TEST(a store without the manifest of its rows is damaged) {
  writer.reset();
  options.compacts = false;
  open();
  writer->begin();
  writer->remove(system_table, "manifest/rows");
  CAF_REQUIRE(writer->commit() == status::ok);
  writer.reset();
  store.reset();
  // Without this file, the store counts as one whose creation was interrupted.
  std::ofstream{options.directory + "/MARKERS"}.close();
  failure error;
  CAF_CHECK(open_wiredtiger(options, error) == nullptr);
  CAF_CHECK(error.kind == failure_kind::damage);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace row_runs_test
