// Rows in memory, alone and before an engine.

#define CAF_SUITE storage.row_cache

#include "covey/storage/caching_session.hpp"
#include "covey/storage/row_cache.hpp"
#include "covey/tests/storage/every_engine.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>

namespace row_cache_test {

using namespace covey::storage;
using namespace covey::storage::test;

namespace {

constexpr size_t capacity = 20'000;

std::string value_of(std::mt19937& random, size_t longest) {
  return std::string(random() % longest,
                     static_cast<char>('a' + random() % 26));
}

} // namespace

CAF_TEST(what is found is what was written last) {
  std::mt19937 random{3};
  // The last of them begins to count anew while it is used.
  for (uint64_t written : {uint64_t{0}, row_cache::last_position - 500'000}) {
    row_cache cache{capacity, written};
    std::map<std::string, std::string> expected;
    size_t found = 0;
    for (int i = 0; i < 20'000; ++i) {
      auto key = "k" + std::to_string(random() % 300);
      auto dice = random() % 100;
      if (dice < 50) {
        // Often as long as before.
        auto value = dice < 20 ? value_of(random, 2 * row_cache::max_row)
                               : std::string(40, 'x') + std::to_string(dice);
        cache.keep(key, value);
        expected[key] = value;
      } else if (dice < 55) {
        cache.forget(key);
        expected.erase(key);
      }
      if (auto value = cache.find(key)) {
        ++found;
        CAF_REQUIRE_EQUAL(*value, expected[key]);
      }
    }
    CAF_CHECK(found > 5'000);
    cache.clear();
    for (const auto& [key, value] : expected)
      CAF_CHECK(!cache.find(key));
  }
}

CAF_TEST(the rows used last are there) {
  row_cache cache{capacity};
  for (int i = 0; i < 1'000; ++i)
    cache.keep("k" + std::to_string(i), std::string(80, 'v'));
  size_t found = 0;
  for (int i = 900; i < 1'000; ++i)
    found += cache.find("k" + std::to_string(i)) ? 1 : 0;
  CAF_CHECK(found > 90);
  CAF_CHECK(!cache.find("k0"));
}

CAF_TEST(a session that remembers rows answers as any other) {
  on_every_engine([](subject& x) {
    std::mt19937 random{5};
    auto s = remember_rows(x.store->open_session(), 1, capacity);
    auto plain = x.store->open_session();
    for (int i = 0; i < 300; ++i) {
      CAF_REQUIRE(s->begin() == status::ok);
      for (auto n = random() % 5; n > 0; --n) {
        auto key = std::to_string(random() % 50);
        table_id table = random() % 2;
        auto done = random() % 4 == 0
                      ? s->remove(table, key)
                      : s->put(table, key, value_of(random, 100));
        CAF_REQUIRE(done == status::ok);
        read(*s, table, std::to_string(random() % 50));
      }
      if (random() % 5 == 0)
        s->rollback();
      else
        CAF_REQUIRE(s->commit() == status::ok);
      for (table_id table : {0u, 1u}) {
        auto key = std::to_string(random() % 50);
        CAF_REQUIRE_EQUAL(read(*s, table, key), read(*plain, table, key));
      }
    }
  });
}

CAF_TEST(what was not committed is not remembered) {
  auto disk = std::make_shared<memory_disk>();
  memory_engine store{disk};
  auto s = remember_rows(store.open_session(), 0, capacity);
  write(*s, 0, "k", "old");
  store.fail_commits(1);
  CAF_REQUIRE(s->begin() == status::ok);
  CAF_REQUIRE(s->put(0, "k", "new") == status::ok);
  CAF_CHECK(s->commit() == status::failed);
  CAF_CHECK_EQUAL(read(*s, 0, "k"), "old");
}

CAF_TEST(readers share a large row until it changes) {
  auto disk = std::make_shared<memory_disk>();
  memory_engine store{disk};
  auto s = remember_rows(store.open_session(), 0, 1 << 20);
  auto share = [&s] {
    std::string_view value;
    CAF_REQUIRE(s->get(0, "k", value) == status::ok);
    return s->share(value);
  };
  const std::string old_value(100'000, 'o');
  write(*s, 0, "k", old_value);
  auto first = share();
  CAF_CHECK(share().view().data() == first.view().data());
  CAF_REQUIRE(s->begin() == status::ok);
  CAF_REQUIRE(s->put(0, "k", std::string(100'000, 'n')) == status::ok);
  CAF_CHECK(share().view().front() == 'n');
  s->rollback();
  CAF_CHECK(share().view() == old_value);
  write(*s, 0, "k", "small");
  CAF_CHECK(share().view() == "small" && first.view() == old_value);
}

} // namespace row_cache_test
