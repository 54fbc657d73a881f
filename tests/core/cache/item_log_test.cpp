// The item log against a map, and its choice of items to evict.

#define CAF_SUITE core.item_log

#include "covey/core/base/hash.hpp"
#include "covey/core/cache/item_log.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>
#include <string>

namespace item_log_test {

using namespace covey::core;

namespace {

constexpr uint64_t log_bytes = 64 << 10;

struct fixture {
  item_log::entry* find(const std::string& key) {
    return log.find({key, hash64(key)}, now_ms);
  }
  item_log::entry* store(const std::string& key, std::string_view value,
                         uint64_t expires_at_ms = 0) {
    return log.store({key, hash64(key)}, {value, expires_at_ms}, era, now_ms);
  }
  void sweep() {
    log.sweep(log_bytes, now_ms, era, [this](std::string_view, uint32_t x) {
      return x < era;
    });
  }

  item_log log{log_bytes, 1};
  uint64_t now_ms = 1000;
  uint32_t era = 0;
};

} // namespace

CAF_TEST(a key has its last value or none and the totals count what is found) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    fixture x;
    std::mt19937_64 random{seed};
    std::map<std::string, std::pair<std::string, uint64_t>> model;
    uint64_t last_version = 0;
    for (int step = 0; step < 10'000; ++step, ++x.now_ms) {
      auto key = std::to_string(random() % (20 + seed * 30));
      auto choice = random() % 1000;
      if (choice < 500) {
        auto size = random() % (random() % 50 == 0 ? log_bytes / 3 : 200);
        model[key] = {std::string(size, static_cast<char>(step)),
                      random() % 3 == 0 ? x.now_ms + random() % 500 : 0};
        auto* stored = x.store(key, model[key].first, model[key].second);
        CAF_REQUIRE(stored != nullptr || size > log_bytes / 5);
        if (stored != nullptr)
          CAF_REQUIRE_LESS(
            std::exchange(last_version, uint64_t{stored->version}),
            uint64_t{stored->version});
      } else if (choice < 550) {
        x.log.remove({key, hash64(key)});
        model.erase(key);
      } else if (choice == 550) {
        x.log.flush(0, x.now_ms);
        model.clear();
      } else if (auto* found = x.find(key)) {
        const auto& [value, expires_at_ms] = model.at(key);
        CAF_REQUIRE(found->value() == value);
        CAF_REQUIRE(expires_at_ms == 0 || expires_at_ms > x.now_ms);
        item_log::note_use(*found, x.now_ms);
      }
    }
    x.sweep();
    auto counted = x.log.totals();
    uint64_t found = 0;
    for (const auto& entry : model)
      found += x.find(entry.first) != nullptr ? 1 : 0;
    CAF_CHECK_EQUAL(counted.items, found);
    CAF_CHECK_LESS(counted.bytes, log_bytes);
  }
}

CAF_TEST(overwrites evict nothing while the items leave room) {
  fixture x;
  for (int i = 0; i < 300; ++i)
    x.store("cold" + std::to_string(i), std::string(100, 'c'));
  for (size_t i = 0; i < 50'000; ++i)
    x.store("hot", std::string(i % 50 * 8, 'h'));
  CAF_CHECK_EQUAL(x.log.totals().items, 301U);
  CAF_CHECK_EQUAL(x.log.take_evictions(), 0U);
}

CAF_TEST(items that are read outlast those that are not ) {
  fixture x;
  x.store("read", "1");
  x.store("unread", "2");
  for (int i = 0; i < 5'000; ++i) {
    x.store(std::to_string(i), std::string(100, 'x'));
    CAF_REQUIRE(x.find("read") != nullptr);
    if (i % 200 == 0)
      item_log::note_use(*x.find("read"), x.now_ms);
  }
  CAF_CHECK(x.find("unread") == nullptr);
  CAF_CHECK_EQUAL(x.log.take_evictions() + x.log.totals().items, 5'002U);
  CAF_CHECK_GREATER(x.log.totals().bytes, log_bytes * 9 / 10);
}

CAF_TEST(swept items make room before any other is evicted) {
  fixture x;
  auto fill = [&x](const std::string& prefix, uint64_t expires_at_ms) {
    for (int i = 0; i < 170; ++i)
      x.store(prefix + std::to_string(i), std::string(100, 'x'), expires_at_ms);
  };
  fill("lasting", 0);
  fill("brief", x.now_ms + 1);
  ++x.now_ms;
  x.sweep();
  fill("new", 0);
  CAF_CHECK_EQUAL(x.log.take_evictions(), 0U);
  CAF_CHECK_EQUAL(x.log.totals().items, 340U);
  ++x.era;
  x.store("kept", "1");
  x.sweep();
  CAF_CHECK_EQUAL(x.log.totals().items, 1U);
}

CAF_TEST(a delayed flush drops what was stored until its time) {
  fixture x;
  x.log.flush(x.now_ms + 10, x.now_ms);
  x.store("early", "1");
  x.now_ms += 9;
  CAF_CHECK(x.find("early") != nullptr);
  ++x.now_ms;
  x.store("late", "2");
  CAF_CHECK(x.find("early") == nullptr);
  CAF_CHECK(x.find("late") != nullptr);
}

CAF_TEST(keys of 8 KB that differ only at the end are different items) {
  fixture x;
  auto key_of = [](int i) {
    return std::string(8188, 'k') + std::to_string(1000 + i);
  };
  // The log wraps around several times.
  for (int i = 0; i < 50; ++i) {
    CAF_REQUIRE(x.store(key_of(i), std::to_string(i)) != nullptr);
    for (int j = std::max(i - 1, 0); j <= i; ++j) {
      const auto* found = x.find(key_of(j));
      CAF_REQUIRE(found != nullptr && found->key() == key_of(j));
      CAF_CHECK(found->value() == std::to_string(j));
    }
  }
}

} // namespace item_log_test
