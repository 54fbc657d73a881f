// The index of sorted sets and streams, compared with std::set.

#define CAF_SUITE core.ranked_index

#include "covey/core/linearizable/rows/ranked_index.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <set>

namespace ranked_index_test {

using namespace covey::core;

namespace {

struct fixture {
  /// Runs `f` as one operation, and returns the bytes that it has read.
  template <class F>
  size_t with_index(F f) {
    database db{stored, {}, context, notes};
    ranked_index index{db, "i"};
    f(index);
    index.save();
    status = db.status();
    std::string effects;
    for (const auto& [key, change] : db.changes().changes())
      append_effect(effects, key, change.value);
    if (status == operation_status::ok)
      stored.apply(effects);
    return db.reads().bytes;
  }
  void append(uint64_t first, uint64_t end) {
    with_index([&](ranked_index& index) {
      for (auto i = first; i < end; ++i)
        index.insert(row_key::numbered({}, i));
    });
  }

  test::memory_rows stored;
  execution_context context{{}, {0, slot_count}};
  leader_notes notes;
  operation_status status = operation_status::ok;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(ranked_index_tests, fixture)

CAF_TEST(it agrees with a set and leaves no rows behind) {
  std::mt19937_64 random{1};
  std::set<std::string> model;
  auto change = [&](ranked_index& index, bool grows) {
    // Some keys differ only at the end of the inline bytes, or after it.
    auto key = std::string(random() % 3 * 31 + random() % 2 * 40, 'k')
               + std::to_string(random() % 2000);
    auto next = model.lower_bound(key);
    if (!grows && next != model.end())
      key = *next;
    if (random() % 8 == 0) {
      auto rank = static_cast<uint64_t>(std::distance(model.begin(), next));
      CAF_REQUIRE_EQUAL(index.rank(key), rank);
      std::vector<std::string> keys;
      for (; next != model.end() && keys.size() < 40; ++next)
        keys.push_back(*next);
      CAF_REQUIRE(index.range(rank, 40) == keys);
    }
    if (grows == (random() % 5 != 0))
      CAF_REQUIRE_EQUAL(index.insert(key), model.insert(key).second);
    else
      CAF_REQUIRE_EQUAL(index.erase(key), model.erase(key) == 1);
    CAF_REQUIRE_EQUAL(index.size(), model.size());
  };
  for (int i = 0; i < 3000; ++i)
    with_index([&](ranked_index& index) {
      for (auto n = random() % 12; n > 0; --n)
        change(index, i % 1500 < 900);
    });
  with_index([&](ranked_index& index) {
    for (const auto& key : model)
      CAF_REQUIRE(index.erase(key));
  });
  CAF_CHECK(stored.rows.empty());
}

CAF_TEST(a rank among many keys reads little more than among few) {
  auto bytes_for_rank = [this] {
    return with_index([](ranked_index& index) {
      CAF_CHECK_EQUAL(index.rank(row_key::numbered({}, 500)), 500U);
    });
  };
  append(0, 1000);
  auto few = bytes_for_rank();
  append(1000, 200'000);
  CAF_CHECK_LESS(bytes_for_rank(), 2 * few);
}

CAF_TEST(a missing or garbled node fails the operation) {
  append(0, 2000);
  for (auto& [key, value] : stored.rows)
    for (const auto& damage : {std::string{}, value.substr(0, 3)}) {
      auto intact = std::exchange(value, damage);
      with_index([](ranked_index& index) {
        index.range(0, 2000);
        index.insert("new");
      });
      CAF_REQUIRE(status == operation_status::storage_failed);
      value = intact;
    }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace ranked_index_test
