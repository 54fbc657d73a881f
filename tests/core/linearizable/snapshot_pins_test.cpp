// Pins, pages in parts and restores at a partition's leader.

#define CAF_SUITE core.snapshot_pins

#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <random>

namespace snapshot_pins_test {

using namespace covey::core;

namespace {

/// By key and field; a string has the empty field.
using contents = std::map<std::pair<std::string, std::string>, std::string>;

struct fixture : test::executor_fixture {
  bool pin(uint64_t id) {
    return run(pin_request{id}).status == operation_status::ok;
  }
  void release(uint64_t id) {
    run(pin_request{id, snapshot_action::release});
  }
  static page_request first_page(uint64_t snapshot) {
    page_request result;
    result.max_bytes = 200;
    result.snapshot = snapshot;
    result.in_parts = true;
    return result;
  }
  bool has_pin(uint64_t id) {
    return run(first_page(id)).status == operation_status::ok;
  }
  /// Calls `between` after each page.
  contents read_all(
    uint64_t snapshot, const std::function<void()>& between = [] {}) {
    contents result;
    for (auto x = first_page(snapshot); x.slot < slot_count; between()) {
      auto page = decode_page_result(run(x).bytes).value();
      for (const auto& [key, state] : page.entries) {
        auto kind = kind_of(*state.value);
        auto items = kind == value_kind::string
                       ? collection_items{{"", *state.value}}
                       : decode_items(*state.value, kind).value();
        for (const auto& [field, value] : items)
          if (!result.try_emplace({key, std::string{field}}, value).second)
            CAF_FAIL("an element of " << key << " was read twice");
      }
      x.slot = page.next_slot;
      x.after_key = page.next_after_key;
      x.element_cursor = page.next_element_cursor;
    }
    return result;
  }
  void add_members(const std::string& key, int first, int end) {
    line command{"sadd", key};
    for (auto i = first; i < end; ++i)
      command.push_back(std::to_string(i));
    call(command);
  }
  void restore_part(const collection_items& items, const std::string& origin) {
    CAF_REQUIRE(run(restore_request{"s", encode_items(items, value_kind::set),
                                    0, true, origin})
                  .status
                == operation_status::ok);
  }
  /// What FLUSHDB does to the rows, by a leader without an executor.
  void flush() {
    commit();
    leader_rows rows{stored, 0};
    rows.atomically(served(), [](database& db) {
      db.clear();
    });
    stored.apply(rows.seal(++index));
    elect();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(snapshot_pins_tests, fixture)

CAF_TEST(pins keep their instant through writes and sweeps and failovers) {
  std::mt19937 random{1};
  auto change = [&] {
    for (int i = 0; i < 20; ++i) {
      auto name = std::to_string(random() % 60);
      auto number = std::to_string(random() % 9000);
      const std::vector<line> commands{{"set", "k" + name, number},
                                       {"set", "k" + name, number, "px", "50"},
                                       {"del", "k" + name},
                                       {"hset", "h" + name, number, name},
                                       {"del", "h" + name},
                                       {"srem", "large", number},
                                       {"sadd", "large", "x" + number}};
      call(commands[random() % commands.size()]);
    }
    if (random() % 2 == 0) {
      context.now_ms += 30;
      finish_chores();
    }
    if (random() % 4 == 0) {
      commit();
      elect();
    }
  };
  add_members("large", 0, 9000);
  std::vector<contents> expected;
  for (uint64_t id = 1; id <= 3; ++id) {
    for (int i = 0; i < 20; ++i)
      change();
    expected.push_back(read_all(0));
    CAF_REQUIRE(pin(id));
  }
  for (uint64_t id = 1; id <= 3; ++id) {
    CAF_CHECK(read_all(id, change) == expected[id - 1]);
    release(id);
  }
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("u") + stored.count("p") + stored.count("g"),
                  0u);
}

CAF_TEST(a pin keeps a gap of a list that is filled later) {
  line push{"rpush", "l"};
  for (int i = 0; i < 1000; ++i)
    push.push_back(std::to_string(i));
  call(push);
  call({"lrem", "l", "1", "500"});
  auto expected = read_all(0);
  CAF_CHECK_EQUAL(expected.size(), 999U);
  pin(1);
  call({"linsert", "l", "before", "501", "later"});
  CAF_CHECK(read_all(1) == expected);
}

CAF_TEST(deleted and flushed data stays until the pin is released) {
  add_members("s", 0, 5000);
  call({"set", "k", "v"});
  auto expected = read_all(0);
  pin(1);
  call({"del", "s"});
  flush();
  call({"set", "k", "new"});
  finish_chores();
  CAF_CHECK(read_all(1) == expected);
  release(1);
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("d"), 1u);
}

CAF_TEST(rows created after a pin count against the size of a page) {
  add_members("s", 0, 1);
  pin(1);
  add_members("s", 1, 20'000);
  for (int i = 0; i < 10'000; ++i)
    call({"set", std::to_string(i), "v"});
  context.limits.rows_read = 9000;
  CAF_CHECK_EQUAL(read_all(1).size(), 1u);
}

CAF_TEST(a pin ends only after five minutes without a read) {
  pin(1);
  pin(2);
  now_us += 200'000'000;
  CAF_CHECK(has_pin(1));
  now_us += 200'000'000;
  finish_chores();
  CAF_CHECK(has_pin(1));
  CAF_CHECK(!has_pin(2));
}

CAF_TEST(the number of pins is limited) {
  for (uint64_t id = 1; id <= snapshot_pins::max_pins_per_user; ++id)
    CAF_CHECK(pin(id));
  CAF_CHECK(pin(1));
  CAF_CHECK(!pin(9));
  release(1);
  CAF_CHECK(!pin(1));
  CAF_CHECK(pin(9));
}

CAF_TEST(one user cannot take all pins) {
  size_t taken = 0;
  for (uint64_t i = 1; i <= 10; ++i)
    taken += pin(pin_of_user(hash64({}, i), "greedy")) ? 1 : 0;
  CAF_CHECK_EQUAL(taken, snapshot_pins::max_pins_per_user);
  for (uint64_t id = 1; id <= 10; ++id)
    taken += pin(pin_of_user(id, "backup")) ? 1 : 0;
  CAF_CHECK_EQUAL(taken, snapshot_pins::max_pins);
}

CAF_TEST(a write that replaces too much succeeds and ends the pins) {
  call({"set", "k", std::string(5000, 'x')});
  pin(1);
  context.limits.bytes_written = 1000;
  CAF_CHECK_EQUAL(call({"del", "k"}).number, 1);
  CAF_CHECK(!has_pin(1));
}

CAF_TEST(a page without parts refuses a huge collection by name) {
  add_members("huge", 0, 200);
  context.limits.rows_written = 100;
  auto result = run(page_request{});
  CAF_CHECK(result.status == operation_status::too_large);
  CAF_CHECK(result.bytes.find("'huge'") != std::string::npos);
}

CAF_TEST(a restore ignores the default expiry and keeps an existing key) {
  context.default_ttl_ms = 1000;
  run(restore_request{"k", "first", 0, false, {}});
  run(restore_request{"k", "second", 0, false, {}});
  CAF_CHECK_EQUAL(call({"get", "k"}).text, "first");
  CAF_CHECK_EQUAL(call({"ttl", "k"}).number, -1);
}

CAF_TEST(only the current token of a standby replaces and deletes keys) {
  auto restore = [this](uint32_t token, bool deletes) {
    return run(restore_request{
                 "k", "new", 0, false, {}, standby_write{token, deletes}})
      .status;
  };
  call({"sadd", "k", "old"});
  for (auto token : {0U, 8U}) {
    context.standby = token;
    CAF_CHECK(restore(7, false) == operation_status::read_only);
    CAF_CHECK(restore(7, true) == operation_status::read_only);
  }
  CAF_CHECK_EQUAL(call({"scard", "k"}).number, 1);
  restore(8, false);
  CAF_CHECK_EQUAL(call({"get", "k"}).text, "new");
  restore(8, true);
  CAF_CHECK(read_all(0).empty());
}

CAF_TEST(a page with a list has only those keys as they were pinned) {
  // In the order of their slots: b, c, d, a.
  for (const auto* key : {"a", "b", "c"})
    call({"set", key, "old"});
  pin(1);
  call({"del", "b"});
  call({"set", "d", "new"});
  auto request = first_page(1);
  request.only_keys = line{"b", "d"};
  auto page = decode_page_result(run(request).bytes).value();
  CAF_REQUIRE_EQUAL(page.entries.size(), 1U);
  CAF_CHECK_EQUAL(page.entries.front().first, "b");
  CAF_CHECK_EQUAL(page.next_after_key, "d");
}

CAF_TEST(parts can be repeated and do not change a complete key) {
  restore_part({{"a", ""}}, "1");
  restore_part({{"a", ""}}, "1");
  restore_part({{"b", ""}}, "1");
  commit();
  for (const auto& [key, value] : stored.rows)
    CAF_CHECK(is_valid_row(key, value));
  restore_part({}, "1");
  restore_part({{"c", ""}}, "1");
  CAF_CHECK(read_all(0) == (contents{{{"s", "a"}, ""}, {{"s", "b"}, ""}}));
  CAF_CHECK_EQUAL(call({"scard", "s"}).number, 2);
}

CAF_TEST(parts of another value replace an unfinished key) {
  restore_part({{"a", ""}}, "1");
  restore_part({{"b", ""}}, "2");
  restore_part({}, "2");
  CAF_CHECK(read_all(0) == (contents{{{"s", "b"}, ""}}));
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("d"), 2u);
}

CAF_TEST(truncated heads and buckets are invalid rows) {
  CAF_CHECK(!is_valid_row(row_key::head(0, 1, "k"), "\x01"));
  CAF_CHECK(
    !is_valid_row(row_key::numbered(row_key::elements(0, 1), 5), "\x03x"));
}

CAF_TEST(a backward scan of layers and pins reverses a scan) {
  using row_list = std::vector<std::pair<std::string, std::string>>;
  std::mt19937_64 random{48};
  auto any_key = [&] {
    return std::to_string(random() % 1000) + std::string(random() % 2, '\0');
  };
  test::memory_rows table;
  row_layer layer{table};
  pinned_rows pinned{layer, 1};
  // There are several times as many undo rows as a scan loads at once.
  for (int i = 0; i < 1000; ++i) {
    table.rows[any_key()] = "stored";
    layer.put(any_key(), i % 3 == 0 ? std::nullopt
                                    : std::optional<std::string>{"changed"});
    layer.put(row_key::numbered(row_key::undo, 1) + any_key(),
              i % 3 == 0 ? "" : "pinned");
  }
  for (int i = 0; i < 200; ++i) {
    auto& reader = i % 2 == 0 ? static_cast<row_reader&>(layer) : pinned;
    auto from = i % 5 == 0 ? std::string{} : any_key();
    auto to = i % 7 == 0 ? std::string{"a"} : any_key();
    size_t limit = SIZE_MAX;
    row_list seen;
    auto collect = [&](std::string_view key, std::string_view value) {
      seen.emplace_back(key, value);
      return seen.size() < limit;
    };
    reader.scan(from, to, collect);
    row_list expected{seen.rbegin(), seen.rend()};
    limit = 1 + random() % 1500;
    expected.resize(std::min(limit, expected.size()));
    seen.clear();
    reader.scan_backwards(from, to, collect);
    CAF_REQUIRE(seen == expected);
  }
  table.scanned_rows = 0;
  pinned.scan_backwards("", "5", [](std::string_view, std::string_view) {
    return false;
  });
  CAF_CHECK_LESS(table.scanned_rows, 10u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace snapshot_pins_test
