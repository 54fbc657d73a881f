// Ranges of the partitions' rows that are deleted without a marker for each.

#define CAF_SUITE storage.dropped_ranges

#include "covey/storage/partitions/upkeep_step.hpp"
#include "covey/tests/storage/row_store_fixture.hpp"

#include <random>

namespace dropped_ranges_test {

using namespace covey::storage;
using namespace covey::storage::test;

namespace {

struct fixture : row_store_fixture {
  void forget(const std::string& from, const std::string& to) {
    expected.erase(expected.lower_bound(from), expected.lower_bound(to));
  }

  void drop_from_table(const std::string& from, const std::string& to) {
    flush();
    CAF_REQUIRE(writer->drop_rows(from, to) == status::ok);
    forget(from, to);
  }

  /// `scan_range` is called with whether to scan backwards, and a visitor.
  template <class Scan>
  void check_scans(const std::string& from, const std::string& to,
                   Scan scan_range) {
    rows wanted{expected.lower_bound(from), expected.lower_bound(to)};
    for (auto is_backwards : {false, true}) {
      auto limit = random() % 2 == 0 ? SIZE_MAX : 1 + random() % 300;
      rows found;
      auto result = scan_range(
        is_backwards, [&](std::string_view name, std::string_view value) {
          found.emplace_back(name, value);
          return found.size() < limit;
        });
      auto first = is_backwards ? rows(wanted.rbegin(), wanted.rend()) : wanted;
      first.resize(std::min(first.size(), limit));
      CAF_REQUIRE(result == status::ok && found == first);
    }
  }

  void write_out(row_buffer& buffer) {
    buffer.freeze();
    upkeep_step step;
    step.rows = buffer.frozen();
    step.cache = buffer.cache();
    step.is_wanted = [](std::string_view) {
      return true;
    };
    step.max_rows = 25;
    for (upkeep_fence fence; step.rows;) {
      step.run(*writer, fence);
      CAF_REQUIRE(step.outcome == status::ok);
      check_view(buffer.view());
    }
    buffer.release_frozen();
  }

  void check_view(const row_view& view) {
    auto from = key("c", random() % 40);
    auto to = key("c", 40 + random() % 40) + key("/", random() % 300);
    check_scans(
      from, to, [&](bool is_backwards, const row_view::visitor& visit) {
        return is_backwards ? view.scan_backwards(*writer, from, to, visit)
                            : view.scan(*writer, from, to, visit);
      });
  }

  std::mt19937_64 random{105};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(dropped_ranges, fixture)

CAF_TEST(reads are exact while ranges are dropped and written again) {
  open_with_runs();
  for (int round = 0; round < 40; ++round) {
    auto first = random() % 4000;
    drop_from_table(key("k", first), key("k", first + 1 + random() % 400));
    changes added;
    for (int i = 0; i < 60; ++i)
      added[key("k", first + random() % 500)]
        = std::string(700, static_cast<char>('a' + i % 26));
    commit(added);
    if (round % 8 == 7)
      open();
    for (int i = 0; i < 5; ++i) {
      auto number = first - std::min<uint64_t>(first, 200) + random() % 600;
      auto from = key("k", number);
      auto to = key("k", number + random() % 900);
      std::string_view value;
      CAF_REQUIRE_EQUAL(writer->get(table, from, value) == status::ok,
                        expected.count(from) != 0);
      check_scans(
        from, to, [&](bool is_backwards, const row_view::visitor& visit) {
          return is_backwards ? writer->scan_backwards(table, from, to, visit)
                              : writer->scan(table, from, to, visit);
        });
    }
  }
  erase();
  CAF_CHECK(has_all_rows());
}

CAF_TEST(the space of a dropped range returns without markers) {
  open_with_runs();
  drop_from_table(key("k", 10), key("k", 3990));
  await([this] {
    return files_with(key("k", 2000), "run.").empty();
  });
  CAF_CHECK(has_all_rows());
  CAF_CHECK_LESS(figure("memtable_bytes"), 200'000U);
}

CAF_TEST(an erasure removes a small dropped range from the files) {
  open_with_runs();
  commit({{key("k", 2000), "a secret value"}});
  erase();
  drop_from_table(key("k", 2000), key("k", 2001));
  CAF_CHECK_NOT_EQUAL(files_with("a secret value"), "");
  erase();
  CAF_CHECK_EQUAL(files_with("a secret value"), "");
  CAF_CHECK(has_all_rows());
}

CAF_TEST(a view lacks the dropped rows before and during their write out) {
  open();
  row_buffer buffer{1 << 20, 1 << 20};
  std::vector<std::string> live;
  for (uint64_t next = 0; next < 80; ++next) {
    // Some collections get markers, and the larger ones a drop.
    const auto& added = live.emplace_back(key("c", next * 37 % 80));
    for (auto i = random() % 300; i > 0; --i)
      buffer.write(
        {added + key("/", i), expected[added + key("/", i)] = added, false});
    buffer.commit();
    if (random() % 3 != 0) {
      auto earlier = buffer.view();
      std::swap(live[random() % live.size()], live.back());
      buffer.drop(live.back() + '/', live.back() + '0');
      buffer.commit();
      check_view(earlier);
      forget(live.back() + '/', live.back() + '0');
      live.pop_back();
    }
    check_view(buffer.view());
    if (next % 4 == 3) {
      write_out(buffer);
      CAF_REQUIRE(has_all_rows());
    }
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace dropped_ranges_test
