// A B-tree far larger than WiredTiger's cache, and space that deletes free.

#define CAF_SUITE storage.wiredtiger_cache

#include "covey/tests/storage/every_engine.hpp"

#include <algorithm>
#include <map>

namespace wiredtiger_cache_test {

using namespace covey::storage;

namespace {

struct fixture {
  fixture() {
    wiredtiger_options options;
    options.directory = directory / "store";
    options.cache_mb = 2;
    options.min_free_mb = 0;
    failure error;
    store = open_wiredtiger(options, error);
    CAF_REQUIRE_EQUAL(error.text, "");
    CAF_REQUIRE(store->add_partition_tables() == status::ok);
    user = store->open_session();
  }
  uint64_t statistic(const std::string& name) const {
    auto all = store->read_statistics();
    return std::map<std::string, uint64_t>(all.begin(), all.end()).at(name);
  }
  void put(int key, size_t bytes) const {
    test::write(*user, partition_log_table, std::to_string(key),
                std::string(bytes, 'v'));
  }

  test::temporary_directory directory;
  std::unique_ptr<engine> store;
  std::unique_ptr<session> user;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(wiredtiger_cache_tests, fixture)

CAF_TEST(writes do not wait for a cache that is merely full) {
  for (int i = 0; i < 3'000; ++i)
    put(i * 7'919 % 3'000, 4'200);
  CAF_CHECK_EQUAL(statistic("waiting_for_cache_us"), 0u);
}

CAF_TEST(the cache exceeds its size by a bounded amount) {
  uint64_t peak = 0;
  for (int i = 0; i < 600; ++i) {
    put(i, 200'000);
    peak = std::max(peak, statistic("cache_bytes"));
  }
  CAF_CHECK_LESS(peak, uint64_t{48} << 20);
}

CAF_TEST(transactions far larger than the cache are not rolled back) {
  const std::string value(1 << 20, 'v');
  for (int round = 0; round < 4; ++round) {
    CAF_REQUIRE(user->begin() == status::ok);
    for (int i = 0; i < 60; ++i)
      user->put(partition_log_table, std::to_string(i), value);
    CAF_REQUIRE(user->commit() == status::ok);
  }
}

CAF_TEST(the space of deleted rows is reported as reusable) {
  auto used = [this] {
    store->checkpoint();
    return statistic("table_bytes") - statistic("reusable_bytes");
  };
  for (int i = 0; i < 1'000; ++i)
    put(i, 4'200);
  auto before = used();
  for (int i = 0; i < 800; ++i) {
    CAF_REQUIRE(user->begin() == status::ok);
    CAF_REQUIRE(user->remove(partition_log_table, std::to_string(i))
                == status::ok);
    CAF_REQUIRE(user->commit() == status::ok);
  }
  CAF_CHECK_LESS(used(), before / 2);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace wiredtiger_cache_test
