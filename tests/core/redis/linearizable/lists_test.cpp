// The cost, rows, items and limits of lists and SORT.

#define CAF_SUITE core.lists

#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace lists_test {

using namespace covey::core;

namespace {

struct fixture : test::executor_fixture {
  /// Fills the list "l" with the numbers from 0.
  void fill(int size, size_t padding = 0) {
    line command{"rpush", "l"};
    for (int i = 0; i < size; ++i)
      command.push_back(std::to_string(i) + std::string(padding, ' '));
    CAF_REQUIRE_EQUAL(call(command).number, size);
    commit();
  }
  /// Whether the command succeeds with so many reads and writes of rows.
  bool fits(const line& command, size_t reads, size_t writes) {
    auto usual = context.limits;
    context.limits.rows_read = reads;
    context.limits.rows_written = writes;
    auto result = call(command);
    context.limits = usual;
    commit();
    return !result.is_error();
  }
  size_t data_rows() {
    commit();
    return stored.count("d");
  }
  bool fails_with(const line& command, std::string_view text) {
    auto result = call(command);
    return result.is_error() && result.text.find(text) != std::string::npos;
  }
  operation_status status_of_adding(const collection_items& items) {
    database db{stored, {}, served(), notes};
    auto head = db.new_collection(value_kind::list);
    add_part(db, head, {{index_0, "a"}});
    add_part(db, head, items);
    return db.status();
  }

  leader_notes notes;
  const std::string index_0 = row_key::numbered({}, 0);
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(lists_tests, fixture)

CAF_TEST(commands near either end touch few rows of a large list) {
  fill(5000);
  for (const auto& command :
       std::vector<line>{{"lpush", "l", "x"},
                         {"rpush", "l", "x"},
                         {"lpop", "l"},
                         {"rpop", "l"},
                         {"lindex", "l", "2500"},
                         {"lset", "l", "2500", "x"},
                         {"lrange", "l", "2500", "2502"},
                         {"lrem", "l", "1", "1"},
                         {"lrem", "l", "-1", "4998"},
                         {"linsert", "l", "after", "0", "x"},
                         {"lpos", "l", "none", "maxlen", "3"},
                         {"ltrim", "l", "1", "-2"},
                         {"rpoplpush", "l", "other"},
                         {"sort", "l", "by", "nosort", "limit", "2500", "2"}})
    CAF_CHECK(fits(command, 4, 4));
  CAF_CHECK(fits({"linsert", "l", "before", "4996", "x"}, 5000, 4));
}

CAF_TEST(a long range includes pending elements and detects a missing row) {
  fill(1000);
  call({"lpush", "l", "first"});
  call({"lset", "l", "500", "x"});
  auto range = call({"lrange", "l", "0", "-2"}).items;
  CAF_REQUIRE_EQUAL(range.size(), 1000u);
  CAF_CHECK_EQUAL(range[0].text + range[500].text + range[999].text,
                  "firstx998");
  CAF_CHECK_EQUAL(call({"lpos", "l", "700"}).number, 701);
  commit();
  stored.rows.erase(std::next(stored.rows.lower_bound("d"), 300));
  elect();
  CAF_CHECK(fails_with({"lpos", "l", "700"}, "cannot read its data"));
}

CAF_TEST(the longest run stays in place when several elements are removed) {
  fill(5000);
  call({"lset", "l", "1", "x"});
  call({"lset", "l", "-2", "x"});
  CAF_CHECK(fits({"lrem", "l", "0", "x"}, 5003, 5));
  CAF_CHECK_EQUAL(data_rows(), 4999u);
}

CAF_TEST(a list beyond the write limit can be capped and keeps its expiry) {
  fill(5000);
  call({"pexpire", "l", "500"});
  CAF_CHECK(fits({"ltrim", "l", "200", "299"}, 101, 102));
  finish_chores();
  CAF_CHECK_EQUAL(data_rows(), 102u);
  CAF_CHECK_EQUAL(call({"lindex", "l", "0"}).text, "200");
  CAF_CHECK_EQUAL(call({"lindex", "l", "-1"}).text, "299");
  CAF_CHECK_EQUAL(call({"pttl", "l"}).number, 500);
}

CAF_TEST(trimming does not copy large elements if it can delete the others) {
  fill(1200, 4000);
  context.limits.bytes_written = 100'000;
  CAF_CHECK(!call({"ltrim", "l", "0", "99"}).is_error());
  CAF_CHECK_EQUAL(data_rows(), 101u);
}

CAF_TEST(an emptied list leaves no rows) {
  for (const auto& command :
       std::vector<line>{{"del", "l"},
                         {"lpop", "l", "9223372036854775807"},
                         {"ltrim", "l", "1", "0"},
                         {"sort", "none", "store", "l"}})
    for (auto size : {3, 2000}) {
      fill(size);
      call(command);
      finish_chores();
      CAF_CHECK_EQUAL(data_rows(), 0u);
    }
}

CAF_TEST(a command over a limit changes nothing) {
  fill(1000);
  // Without gaps, the removal moves many rows.
  context.features = {};
  CAF_CHECK(!fits({"lrem", "l", "1", "500"}, 10'000, 100));
  CAF_CHECK(!fits({"linsert", "l", "after", "500", "x"}, 10'000, 100));
  CAF_CHECK(!fits({"lpop", "l", "500"}, 100, 10'000));
  CAF_CHECK(!fits({"lrange", "l", "0", "-1"}, 100, 100));
  CAF_CHECK(!fits({"sort", "l", "store", "out"}, 100, 10'000));
  CAF_CHECK(fails_with({"rpush", "l", "x", std::string(2 << 20, 'x')},
                       "the value is too large"));
  CAF_CHECK_EQUAL(data_rows(), 1001u);
  CAF_CHECK_EQUAL(call({"lindex", "l", "500"}).text, "500");
}

CAF_TEST(a pop whose reply would be too large keeps the elements) {
  fill(17, 1'000'000);
  CAF_CHECK(fails_with({"lpop", "l", "17"}, "use a smaller count"));
  CAF_CHECK_EQUAL(call({"llen", "l"}).number, 17);
}

CAF_TEST(a full disk refuses pushes but lets consumers drain a list) {
  fill(2);
  context.disk_full = true;
  CAF_CHECK(fails_with({"lpush", "l", "x"}, "full"));
  CAF_CHECK_EQUAL(call({"rpoplpush", "l", "active"}).text, "1");
  CAF_CHECK_EQUAL(call({"lrem", "active", "1", "1"}).number, 1);
}

CAF_TEST(a rank or timeout that is out of range is refused) {
  fill(1);
  CAF_CHECK(fails_with({"lpos", "l", "0", "rank", "-9223372036854775808"},
                       "value is out of range"));
  CAF_CHECK(fails_with({"blpop", "l", "1e17"}, "timeout is out of range"));
  CAF_CHECK(fails_with({"blpop", "l", "-1"}, "timeout is negative"));
}

CAF_TEST(small lists and sets report the compact encoding) {
  auto encoding_of = [this](const char* key) {
    commit();
    database db{stored, decode_totals(*stored.get(row_key::totals)).value(),
                served(), notes};
    return on_rows::object(db, {"object", "encoding", key}).text;
  };
  fill(128);
  CAF_CHECK_EQUAL(encoding_of("l"), "listpack");
  call({"rpush", "l", "x"});
  CAF_CHECK_EQUAL(encoding_of("l"), "quicklist");
  for (auto [member, encoding] :
       {std::pair<std::string, std::string>{"1", "intset"},
        {"a", "listpack"},
        {std::string(65, 'a'), "hashtable"}}) {
    call({"sadd", "s", member});
    CAF_CHECK_EQUAL(encoding_of("s"), encoding);
  }
}

CAF_TEST(SORT orders bytewise where Redis may choose) {
  call({"sadd", "s", "b", "c", "B", "a"});
  std::string order;
  for (const auto& x : call({"sort", "s", "by", "nosort"}).items)
    order += x.text;
  CAF_CHECK_EQUAL(order, "Babc");
}

CAF_TEST(the patterns of SORT are bounded) {
  fill(100);
  auto found = call({"sort", "l", "get", std::string(2000, 'k') + "*"});
  CAF_CHECK_EQUAL(found.items.size(), 100u);
  context.limits.bytes_read = 100'000;
  line command{"sort", "l"};
  for (int i = 0; i < 100; ++i)
    command.insert(command.end(), {"get", "#"});
  CAF_CHECK(fails_with(command, "fewer patterns"));
}

CAF_TEST(a pattern of SORT cannot name a key in another partition) {
  context.hash_tags = true;
  context.initial_range.first = slot_of("l", true);
  context.initial_range.end = context.initial_range.first + 1;
  fill(10);
  CAF_CHECK(fails_with({"sort", "l", "by", "w*"}, "different partitions"));
  CAF_CHECK(!call({"sort", "l", "by", "{l}w*"}).is_error());
}

CAF_TEST(a list is rebuilt from parts that may repeat) {
  database db{stored, {}, served(), notes};
  test::call_on_rows(db, {"lpush", "l", "a", "", "c", "a", "e"});
  auto source = db.find("l").value_or(key_head{});
  auto target = db.new_collection(value_kind::list);
  uint64_t cursor = 0;
  do {
    collection_part part{2};
    cursor = read_part(db, source, cursor, part);
    add_part(db, target, part.sorted_items());
    add_part(db, target, part.sorted_items());
  } while (cursor != 0);
  CAF_CHECK_EQUAL(target.size, 5u);
  CAF_CHECK_EQUAL(pack_collection(db, target), pack_collection(db, source));
  CAF_CHECK(db.status() == operation_status::ok);
}

CAF_TEST(items that do not continue the list are invalid) {
  auto index_2 = row_key::numbered({}, 2);
  CAF_CHECK(status_of_adding({{index_0, "a"}}) == operation_status::ok);
  CAF_CHECK(status_of_adding({{index_0, "b"}}) == operation_status::invalid);
  CAF_CHECK(status_of_adding({{index_2, "b"}}) == operation_status::invalid);
  CAF_CHECK(status_of_adding({{"1", "b"}}) == operation_status::invalid);
}

CAF_TEST(edits in the middle of a long list write few rows and lose nothing) {
  constexpr int size = 3000;
  std::mt19937_64 random{1};
  fill(size);
  std::vector<std::string> model;
  model.reserve(size);
  for (int i = 0; i < size; ++i)
    model.push_back(std::to_string(i));
  size_t bytes = 0;
  constexpr int edits = 600;
  for (int i = 0; i < edits; ++i) {
    auto at = model.begin() + static_cast<ptrdiff_t>(random() % model.size());
    auto added = std::to_string(size + i);
    if (auto choice = random() % 8; choice < 3) {
      call({"linsert", "l", "before", *at, added});
      model.insert(at, added);
    } else if (choice < 6) {
      call({"lrem", "l", choice == 3 ? "-1" : "1", *at});
      model.erase(at);
    } else if (choice == 6) {
      call({"ltrim", "l", "2", "-3"});
      model = {model.begin() + 2, model.end() - 2};
    } else {
      call({"lpush", "l", added});
      model.insert(model.begin(), added);
    }
    bytes += commit().size();
    CAF_REQUIRE_EQUAL(data_rows(), model.size() + 1);
    if (i % 20 != 19)
      continue;
    std::vector<std::string> found;
    for (const auto& x : call({"lrange", "l", "0", "-1"}).items)
      found.push_back(x.text);
    CAF_REQUIRE(found == model);
  }
  // Moving the shorter side takes about 17 KB for each edit.
  CAF_CHECK_LESS(bytes / edits, 3000U);
}

CAF_TEST(a list has no gaps until the upgrade is finished) {
  context.features = {};
  fill(1000);
  call({"lrem", "l", "1", "500"});
  call({"linsert", "l", "before", "300", "x"});
  commit();
  database db{stored, {}, served(), notes};
  CAF_CHECK_EQUAL(db.find("l").value().value.size(), sizeof(uint64_t));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace lists_test
