// Every kind of engine, for a property that all must have.

#pragma once

#include "covey/storage/engine.hpp"
#include "covey/storage/store/wiredtiger_engine.hpp"
#include "covey/tests/storage/memory_engine.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

#include <caf/test/unit_test.hpp>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace covey::storage::test {

using rows = std::vector<std::pair<std::string, std::string>>;

/// An engine under test that can be stopped and opened again.
struct subject {
  std::string name;
  std::function<std::unique_ptr<engine>()> open;
  std::unique_ptr<engine> store;

  void reopen() {
    store.reset();
    store = open();
  }
};

inline subject memory() {
  auto disk = std::make_shared<memory_disk>();
  disk->shards = 2;
  return {"memory",
          [disk] {
            return std::make_unique<memory_engine>(disk);
          },
          nullptr};
}

inline subject wiredtiger(const std::string& name, const std::string& directory,
                          compression compressor, uint64_t memtable_kb = 0) {
  wiredtiger_options options;
  options.directory = directory + "/" + name;
  options.shards = 2;
  options.cache_mb = 50;
  options.compressor = compressor;
  options.min_free_mb = 0;
  options.memtable_kb = memtable_kb;
  return {name,
          [options] {
            failure error;
            auto result = open_wiredtiger(options, error);
            CAF_REQUIRE_EQUAL(error.text, "");
            return result;
          },
          nullptr};
}

/// Runs `property` on a new engine of each kind.
inline void on_every_engine(const std::function<void(subject&)>& property) {
  temporary_directory directory;
  const auto& path = directory.path();
  subject subjects[] = {
    memory(),
    wiredtiger("runs", path, compression::none),
    wiredtiger("small-runs", path, compression::none, 32),
    wiredtiger("small-runs-snappy", path, compression::snappy, 32),
  };
  for (auto& x : subjects) {
    CAF_MESSAGE("engine: " << x.name);
    x.store = x.open();
    property(x);
    x.store.reset();
  }
}

/// What is stored under `key`, or the status in angle brackets.
inline std::string read(session& from, table_id table, const std::string& key) {
  std::string_view value;
  auto code = from.get(table, key, value);
  if (code != status::ok)
    return std::string{"<"} + to_string(code) + ">";
  return std::string{value};
}

inline void write(session& to, table_id table, const std::string& key,
                  const std::string& value) {
  CAF_REQUIRE(to.begin() == status::ok);
  CAF_REQUIRE(to.put(table, key, value) == status::ok);
  CAF_REQUIRE(to.commit() == status::ok);
}

inline rows scan(session& in, table_id table, const std::string& from,
                 const std::string& to, size_t limit = SIZE_MAX) {
  rows result;
  auto code = in.scan(table, from, to,
                      [&](std::string_view key, std::string_view value) {
                        result.emplace_back(key, value);
                        return result.size() < limit;
                      });
  CAF_REQUIRE(code == status::ok);
  return result;
}

} // namespace covey::storage::test
