// The memtable and the order of its keys, against a map.

#define CAF_SUITE storage.memtable

#include "covey/storage/runs/memtable.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <random>
#include <thread>

namespace memtable_test {

using namespace covey::storage;

namespace {

using model = std::map<std::string, std::string>;
using row_list = std::vector<std::pair<std::string, std::string>>;

/// Keys differ before, at and after the end of their heads, and some only by
/// trailing zeros.
std::string random_key(std::mt19937_64& random) {
  std::string result(random() % 3 * 15 + 1, 'p');
  for (auto n = random() % 8; n > 0; --n)
    result += "\0a\xff"[random() % 3];
  return result;
}

row_list read_rows(memtable::reader reader, bool backwards, size_t limit) {
  row_list result;
  packed_row row;
  while (result.size() < limit
         && (backwards ? reader.previous(row) : reader.next(row)))
    result.emplace_back(row.key, row.deleted ? "deleted" : row.value);
  return result;
}

template <class Iterator>
row_list first_rows(Iterator first, Iterator last, size_t limit) {
  row_list result;
  for (; first != last && result.size() < limit; ++first)
    result.emplace_back(*first);
  return result;
}

void write_randomly(memtable& rows, model& expected, std::mt19937_64& random) {
  model written;
  for (auto n = random() % 12; n > 0; --n) {
    auto key = random_key(random);
    auto value = std::to_string(random());
    auto deletes = random() % 8 == 0;
    rows.write({key, deletes ? std::string_view{} : value, deletes});
    written[key] = deletes ? "deleted" : value;
  }
  if (random() % 8 == 0)
    return rows.rollback();
  rows.commit();
  for (const auto& [key, value] : written)
    expected[key] = value;
}

/// Adds `count` keys in a scattered order.
void add_keys(key_sorter& sorter, std::deque<std::string>& keys, size_t count) {
  for (; count > 0; --count)
    sorter.add(
      keys.emplace_back(std::to_string(keys.size() * 0x9e3779b97f4a7c15)));
}

} // namespace

CAF_TEST(scans in both directions agree with a map however often they run) {
  for (uint64_t scan_period : {1, 20, 600}) {
    std::mt19937_64 random{scan_period};
    memtable rows{16 << 10};
    model expected;
    for (uint64_t step = 1; step <= 1800; ++step) {
      write_randomly(rows, expected, random);
      auto key = random_key(random);
      auto found = rows.find(key, rows.commits());
      CAF_REQUIRE(found.has_value() == (expected.count(key) == 1));
      CAF_REQUIRE(!found || found->deleted || found->value == expected[key]);
      if (step % scan_period != 0)
        continue;
      auto at = expected.lower_bound(key);
      auto limit = 4 * scan_period;
      CAF_REQUIRE(read_rows({rows, key}, false, limit)
                  == first_rows(at, expected.end(), limit));
      CAF_REQUIRE(
        read_rows({rows, key}, true, limit)
        == first_rows(std::make_reverse_iterator(at), expected.rend(), limit));
    }
    CAF_CHECK_GREATER(expected.size(), 2 * key_sorter::max_unsorted);
    CAF_CHECK(read_rows({rows, ""}, false, SIZE_MAX)
              == row_list(expected.begin(), expected.end()));
  }
}

CAF_TEST(a reader keeps its snapshot while the lists are merged) {
  std::mt19937_64 random{1};
  memtable rows{16 << 10};
  model expected;
  for (int i = 0; i < 300; ++i)
    write_randomly(rows, expected, random);
  row_list before(expected.begin(), expected.end());
  auto snapshot = rows.commits();
  memtable::reader early{rows, ""};
  for (int i = 0; i < 600; ++i) {
    write_randomly(rows, expected, random);
    read_rows({rows, "p"}, false, 1);
  }
  CAF_CHECK(read_rows(early, false, SIZE_MAX) == before);
  CAF_CHECK(read_rows({rows, "", snapshot}, false, SIZE_MAX) == before);
}

CAF_TEST(one scan merges few keys and many scans leave few lists) {
  key_sorter sorter;
  std::deque<std::string> keys;
  add_keys(sorter, keys, 2 * key_sorter::max_merged);
  CAF_CHECK_EQUAL(sorter.lists(), 64U);
  key_sorter::cursor first{sorter, ""};
  CAF_CHECK_EQUAL(sorter.lists(), 48U);
  for (int i = 0; i < 2000; ++i) {
    add_keys(sorter, keys, 1);
    key_sorter::cursor later{sorter, "5"};
  }
  CAF_CHECK_LESS_OR_EQUAL(sorter.lists(), 8U);
}

CAF_TEST(another thread sees whole commits and no rolled back row) {
  constexpr uint64_t rows_per_commit = 5;
  memtable rows{16 << 10};
  auto key = [](uint64_t n) {
    return std::to_string(n * 0x9e3779b97f4a7c15);
  };
  std::atomic<int> scans{0};
  std::atomic<int> wrong{0};
  std::atomic<bool> stop{false};
  std::thread thread{[&] {
    for (; !stop; ++scans) {
      auto snapshot = rows.commits();
      auto count = snapshot * rows_per_commit;
      auto seen = read_rows({rows, "", snapshot}, false, SIZE_MAX);
      wrong += seen.size() != count || !std::is_sorted(seen.begin(), seen.end())
               || rows.find(key(count), snapshot);
      if (count > 0)
        wrong += rows.find(key(count - 1), snapshot).value().value != "kept";
    }
  }};
  for (uint64_t commit = 0; commit < 2000; ++commit) {
    for (std::string_view value : {"undone", "kept"}) {
      for (uint64_t i = 0; i < rows_per_commit; ++i)
        rows.write({key(commit * rows_per_commit + i), value, false});
      value == "kept" ? rows.commit() : rows.rollback();
    }
    while (static_cast<uint64_t>(scans) < commit / 200)
      std::this_thread::yield();
  }
  stop = true;
  thread.join();
  CAF_CHECK_EQUAL(wrong.load(), 0);
}

} // namespace memtable_test
