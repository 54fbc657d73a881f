// Damaged blocks in the sorted runs of the partitions' rows.

#define CAF_SUITE storage.damaged_rows

#include "covey/storage/partitions/upkeep_step.hpp"
#include "covey/tests/storage/row_store_fixture.hpp"

#include <fstream>
#include <random>

namespace damaged_rows_test {

using namespace covey::storage;
using namespace covey::storage::test;

namespace {

struct fixture : row_store_fixture {
  static void flip_bit(const std::string& path, uint64_t offset) {
    std::fstream file{path, std::ios::in | std::ios::out | std::ios::binary};
    file.seekg(static_cast<std::streamoff>(offset));
    auto byte = static_cast<char>(file.get() ^ 1);
    file.seekp(static_cast<std::streamoff>(offset));
    CAF_REQUIRE(file.put(byte).good());
  }

  void damage_row(const std::string& name) {
    failure ignored;
    auto bytes = name + "\xbd\x05";
    for (const auto& path : files("run.rows."))
      if (auto at = read_file(path, ignored).value_or("").find(bytes);
          at != std::string::npos)
        return flip_bit(path, at + bytes.size());
    CAF_FAIL("no segment has " << name);
  }

  /// A newer run that replaces and deletes some rows.
  void add_run() {
    changes all;
    for (int i = 0; i < 300; ++i) {
      auto& value = all[key("k", random() % 4000)];
      if (random() % 2 == 0)
        value = std::to_string(random()) + std::string(random() % 900, 'n');
    }
    commit(all);
    flush();
  }

  /// Returns the number of gets that have failed. None may be wrong.
  size_t check_gets() {
    size_t failed = 0;
    for (uint64_t i = 0; i < 4000; ++i) {
      std::string_view value;
      auto found = writer->get(table, key("k", i), value);
      auto row = expected.find(key("k", i));
      failed += is_damage(found) ? 1 : 0;
      CAF_REQUIRE(is_damage(found)
                  || (row == expected.end()
                        ? found == status::not_found
                        : found == status::ok && value == row->second));
    }
    return failed;
  }

  /// A scan is complete, or correct as far as it gets.
  bool check_scan(const std::string& from, const std::string& to,
                  bool is_backwards) {
    rows wanted{expected.lower_bound(from), expected.lower_bound(to)};
    if (is_backwards)
      std::reverse(wanted.begin(), wanted.end());
    rows seen;
    auto visit = [&](std::string_view name, std::string_view value) {
      seen.emplace_back(name, value);
      return true;
    };
    auto result = is_backwards ? writer->scan_backwards(table, from, to, visit)
                               : writer->scan(table, from, to, visit);
    if (is_damage(result))
      wanted.resize(std::min(wanted.size(), seen.size()));
    CAF_REQUIRE((result == status::ok || is_damage(result)) && seen == wanted);
    return result == status::ok;
  }

  /// With the model as the other replica.
  void repair(damaged_range range) {
    auto patch = std::make_shared<row_patch>();
    writer->skip_damage(true);
    for (const auto& [name, value] : scan(*writer, table, range.from, range.to))
      patch->rows[name].reset();
    writer->skip_damage(false);
    for (auto i = expected.lower_bound(range.from);
         i != expected.end() && i->first < range.to; ++i)
      patch->rows[i->first] = i->second;
    range.state = damage_state::repaired;
    patch->range = std::move(range);
    upkeep_step step;
    step.patch = std::move(patch);
    step.cache = std::make_shared<shared_row_cache>(1000);
    upkeep_fence fence;
    step.run(*writer, fence);
    CAF_REQUIRE(step.outcome == status::ok);
  }

  void repair_all() {
    for (int i = 0; i < 100 && !check_scan("a", "z", false); ++i)
      for (const auto& range : store->damaged_rows(table))
        repair(range);
    CAF_REQUIRE(has_all_rows());
  }

  std::mt19937_64 random{1};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(damaged_rows, fixture)

CAF_TEST(a bad block fails only its rows and is replaced after its repair) {
  open_with_runs();
  damage_row(key("k", 2000));
  auto before = files("run.rows.");
  auto failed = check_gets();
  CAF_CHECK(failed >= 1 && failed <= 12);
  for (auto is_backwards : {false, true}) {
    CAF_CHECK(check_scan("a", key("k", 1985), is_backwards));
    CAF_CHECK(check_scan(key("k", 2015), "z", is_backwards));
    CAF_CHECK(!check_scan("a", "z", is_backwards));
  }
  auto range = store->damaged_rows(table).at(0);
  range.state = damage_state::lost;
  writer->mark_damage(table, range);
  std::string_view value;
  CAF_CHECK(writer->get(table, key("k", 2000), value) == status::lost);
  CAF_CHECK_EQUAL(figure("lost_ranges"), 1U);
  repair(range);
  CAF_CHECK(store->damaged_rows(table).empty());
  CAF_CHECK(check_scan("a", "z", true));
  await([&] {
    auto now = files("run.rows.");
    return !std::includes(now.begin(), now.end(), before.begin(), before.end());
  });
  open();
  CAF_CHECK(has_all_rows());
}

CAF_TEST(newer runs are merged while an older one is damaged) {
  open_with_runs();
  damage_row(key("k", 2000));
  for (int i = 0; i < 45; ++i)
    add_run();
  await([this] {
    return figure("runs") <= 14;
  });
  check_gets();
  CAF_CHECK_EQUAL(figure("compaction_failures"), 0U);
}

CAF_TEST(the scrubber finds damage that nobody reads) {
  options.scrub_interval_s = 1;
  open_with_runs();
  damage_row(key("k", 3999));
  await([this] {
    return figure("damaged_ranges") == 1;
  });
}

CAF_TEST(damage anywhere in a segment gives no wrong row and can be repaired) {
  open_with_runs();
  size_t noticed = 0;
  for (uint64_t round = 0; round < 12; ++round) {
    add_run();
    close();
    auto segments = files("run.rows.");
    for (int i = 0; i < 3; ++i) {
      const auto& path = segments[random() % segments.size()];
      auto size = std::filesystem::file_size(path);
      // The descriptor is at the start. The summary, the index and the lists of
      // extents are at the end.
      auto tail = std::min<uint64_t>(size, 8 << 12);
      flip_bit(path, round == 0       ? 20
                     : round % 2 == 1 ? size - 1 - random() % tail
                                      : random() % size);
      if (round == 2 && i == 2)
        std::filesystem::resize_file(path, size / 2);
    }
    open();
    noticed += check_gets() > 0 ? 1 : 0;
    for (int i = 0; i < 40; ++i) {
      auto first = random() % 4000;
      check_scan(key("k", first), key("k", first + random() % 300), i % 2 == 0);
    }
    repair_all();
    CAF_CHECK_EQUAL(check_gets(), 0U);
    CAF_CHECK(check_scan("a", "z", true));
  }
  CAF_CHECK_GREATER(noticed, 5U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace damaged_rows_test
