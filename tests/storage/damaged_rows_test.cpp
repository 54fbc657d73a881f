// Damaged blocks in the sorted runs of the partitions' rows.

#define CAF_SUITE storage.damaged_rows

#include "covey/storage/partitions/upkeep_step.hpp"
#include "covey/tests/storage/row_store_fixture.hpp"

#include <wiredtiger.h>

#include <cstring>
#include <fstream>
#include <random>

namespace damaged_rows_test {

using namespace covey::storage;
using namespace covey::storage::test;

namespace {

/// WiredTiger's types of pages.
enum class block_kind : char { extents = 1, rows = 5, internal = 6, leaf = 7 };

struct stored_block {
  uint64_t offset = 0;
  std::string bytes;
};

std::vector<stored_block> blocks_of(const std::string& path, block_kind kind) {
  failure ignored;
  auto file = read_file(path, ignored).value();
  std::vector<stored_block> result;
  uint32_t size = 0;
  for (uint64_t at = 4096; at < file.size(); at += size) {
    std::memcpy(&size, &file[at + 28], sizeof(size));
    if (file[at + 24] == static_cast<char>(kind))
      result.push_back({at, file.substr(at, size)});
  }
  return result;
}

/// Replaces the block with another version, whose own checksum is right.
void make_stale(const std::string& path, stored_block x) {
  ++x.bytes[8];
  std::memset(&x.bytes[32], 0, sizeof(uint32_t));
  auto checksum = wiredtiger_crc32c_func()(x.bytes.data(), x.bytes.size());
  std::memcpy(&x.bytes[32], &checksum, sizeof(checksum));
  std::fstream file{path, std::ios::in | std::ios::out | std::ios::binary};
  file.seekp(static_cast<std::streamoff>(x.offset));
  CAF_REQUIRE((file << x.bytes).good());
}

struct fixture : row_store_fixture {
  std::string largest_segment() const {
    auto all = files("run.rows.");
    return *std::max_element(all.begin(), all.end(), [](auto& x, auto& y) {
      return std::filesystem::file_size(x) < std::filesystem::file_size(y);
    });
  }

  /// The rows of the model that a get cannot read. None may be wrong.
  std::vector<std::string> unreadable_rows() {
    std::vector<std::string> result;
    for (const auto& [name, wanted] : expected) {
      std::string_view value;
      auto found = writer->get(table, name, value);
      if (is_damage(found))
        result.push_back(name);
      else
        CAF_REQUIRE(found == status::ok && value == wanted);
    }
    return result;
  }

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

CAF_TEST(a damaged range begins and ends exactly at its blocks) {
  open_with_runs();
  // One readable block lies between these two, and the next few are adjacent.
  for (uint64_t row : {2000, 2010, 2100, 2105, 2110})
    damage_row(key("k", row));
  CAF_CHECK(!check_scan("a", "z", false));
  auto first = store->damaged_rows(table).at(0);
  CAF_CHECK(check_scan("a", first.from, false));
  CAF_CHECK(check_scan("a", first.from, true));
  auto failed = unreadable_rows();
  CAF_CHECK_EQUAL(failed.size(), 25U);
  CAF_CHECK_EQUAL(failed.at(0), first.from);
  auto ranges = store->damaged_rows(table);
  CAF_REQUIRE_EQUAL(ranges.size(), 3U);
  CAF_CHECK(check_scan(ranges[0].to, ranges[1].from, true));
  CAF_CHECK(check_scan(ranges[0].to, ranges[1].from, false));
  for (const auto& x : ranges)
    CAF_CHECK(expected.count(x.from) == 1 && expected.count(x.to) == 1);
  repair_all();
}

CAF_TEST(a stale block of any kind costs only the rows below it) {
  options.memtable_kb = 4096;
  open_with_runs();
  // Long keys give the index a level between its root and its leaves.
  changes all;
  for (uint64_t i = 0; i < 300; ++i)
    all[key("l", i) + std::string(1500, 'l')] = std::string(2400, 'v');
  commit(all);
  flush();
  close();
  auto intact = directory / "intact";
  std::filesystem::copy(options.directory, intact);
  auto rows_lost_with = [&](const std::string& path, const stored_block& x) {
    make_stale(path, x);
    open();
    auto count = unreadable_rows().size();
    repair_all();
    close();
    std::filesystem::remove_all(options.directory);
    std::filesystem::copy(intact, options.directory);
    return count;
  };
  auto large = largest_segment();
  auto rows = blocks_of(large, block_kind::rows);
  CAF_CHECK_EQUAL(rows_lost_with(large, rows.front()), 5U);
  // The summary.
  CAF_CHECK_EQUAL(rows_lost_with(large, rows.back()), 0U);
  auto count = rows_lost_with(large, blocks_of(large, block_kind::leaf).at(1));
  CAF_CHECK(count > 5 && count < 2000);
  auto deep = files_with(std::string(1500, 'l'), "run.rows.");
  deep.pop_back();
  auto internal = blocks_of(deep, block_kind::internal);
  CAF_REQUIRE_GREATER(internal.size(), 1U);
  count = rows_lost_with(deep, internal.front());
  CAF_CHECK(count > 5 && count < 300);
  // The file does not open without its root or its list of free extents.
  CAF_CHECK_EQUAL(rows_lost_with(deep, internal.back()), 300U);
  CAF_CHECK_LESS_OR_EQUAL(
    rows_lost_with(deep, blocks_of(deep, block_kind::extents).back()), 300U);
}

CAF_TEST(a range stays lost until newer rows replace all that it had) {
  open_with_runs();
  fill("m", 100, std::string(700, 'v'));
  flush();
  damage_row(key("k", 2000));
  damage_row(key("m", 50));
  auto failed = unreadable_rows();
  auto last = failed.back();
  failed.pop_back();
  changes known{{failed.front(), std::nullopt}, {last + "+", "new"}};
  for (const auto& name : failed)
    known.emplace(name, "supplied");
  commit(known);
  writer->mark_damage(table, {"a", "z", damage_state::lost, UINT64_MAX});
  // The newer run is reviewed before the older one.
  await([this] {
    return figure("lost_ranges") < 2;
  });
  CAF_CHECK_EQUAL(figure("lost_ranges"), 1U);
  CAF_CHECK(unreadable_rows() == std::vector{last});
  commit({{last, "supplied"}});
  await([this] {
    return figure("damaged_ranges") == 0;
  });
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
