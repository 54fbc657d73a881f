// A store with rows of partitions, and a model of those rows.

#pragma once

#include "covey/storage/erasure_control.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/tests/storage/every_engine.hpp"

#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <thread>

namespace covey::storage::test {

struct row_store_fixture {
  using changes = std::map<std::string, std::optional<std::string>>;

  static constexpr auto table = partition_rows_table;

  row_store_fixture() {
    options.directory = directory / "store";
    options.min_free_mb = 0;
    options.log_file_mb = 1;
    options.memtable_kb = 512;
    options.log = [](const std::string&, bool) {};
  }

  void close() {
    writer.reset();
    store.reset();
  }

  void open() {
    close();
    failure error;
    store = open_wiredtiger(options, error);
    CAF_REQUIRE_EQUAL(error.text, "");
    CAF_REQUIRE(store->add_partition_tables() == status::ok);
    writer = store->open_partition_session();
  }

  /// Stores 4,000 rows of 700 bytes, as one run of several segments.
  void open_with_runs() {
    open();
    // Only a merge divides a run.
    for (uint64_t count : {4000, 1}) {
      fill("k", count, std::string(700, 'v'));
      flush();
    }
    erase();
  }

  static std::string key(const std::string& prefix, uint64_t number) {
    return prefix + std::to_string(100'000 + number);
  }

  void commit(const changes& all) {
    writer->begin();
    for (const auto& [name, value] : all)
      if (value) {
        writer->put(table, name, expected[name] = *value);
      } else {
        writer->remove(table, name);
        expected.erase(name);
      }
    CAF_REQUIRE(writer->commit() == status::ok);
  }

  /// No value removes the rows.
  void fill(const std::string& prefix, uint64_t count,
            const std::optional<std::string>& value) {
    changes all;
    for (uint64_t i = 0; i < count; ++i)
      all[key(prefix, i)] = value;
    commit(all);
  }

  void flush() {
    CAF_REQUIRE(writer->save_unlogged_rows() == status::ok);
  }

  void erase() {
    store->erasure()->begin(true, 0);
    await([this] {
      return !store->erasure()->progress().is_running;
    });
    CAF_CHECK_EQUAL(store->erasure()->progress().obstacle, "");
  }

  bool has_all_rows() {
    return scan(*writer, table, "", "")
           == rows(expected.begin(), expected.end());
  }

  uint64_t figure(const std::string& name) const {
    for (const auto& entry : store->read_statistics())
      if (entry.first == name)
        return entry.second;
    CAF_FAIL("no statistic " << name);
  }

  std::vector<std::string> files(const std::string& prefix = {}) const {
    std::vector<std::string> result;
    for (const auto& x : std::filesystem::directory_iterator{options.directory})
      if (x.path().filename().string().rfind(prefix, 0) == 0)
        result.push_back(x.path());
    std::sort(result.begin(), result.end());
    return result;
  }

  /// The paths of the files that have these bytes.
  std::string files_with(const std::string& bytes,
                         const std::string& prefix = {}) const {
    std::string result;
    failure ignored;
    for (const auto& path : files(prefix))
      if (read_file(path, ignored).value_or("").find(bytes)
          != std::string::npos)
        result += path + ' ';
    return result;
  }

  template <class Condition>
  static void await(Condition holds) {
    for (int i = 0; i < 6000 && !holds(); ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds{20});
    CAF_REQUIRE(holds());
  }

  temporary_directory directory;
  wiredtiger_options options;
  std::unique_ptr<engine> store;
  std::unique_ptr<session> writer;
  std::map<std::string, std::string> expected;
};

} // namespace covey::storage::test
