// The costs, rows and limits of sorted sets. process.redis_compare checks the
// replies.

#define CAF_SUITE core.sorted_set

#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <cmath>

namespace sorted_set_test {

using namespace covey::core;

namespace {

struct fixture : test::executor_fixture {
  /// Member i has the score `i * step`.
  void fill(const std::string& key, int size, const std::string& prefix = "",
            int step = 1) {
    line command{"zadd", key};
    for (int i = 0; i < size; ++i) {
      command.push_back(std::to_string(i * step));
      command.push_back(prefix + std::to_string(i));
    }
    CAF_REQUIRE_EQUAL(call(command).number, size);
    commit();
  }
  void expect_success(const std::vector<line>& commands) {
    for (const auto& command : commands)
      if (auto result = call(command); result.is_error())
        CAF_FAIL(command.front() << ": " << result.text);
  }
  bool fails_with(const line& command, std::string_view text) {
    auto result = call(command);
    return result.is_error() && result.text.find(text) != std::string::npos;
  }
  size_t data_rows() {
    commit();
    return stored.count(row_key::data(0));
  }
  database open_database() {
    auto totals = decode_totals(stored.get(row_key::totals).value_or(""));
    return {stored, totals.value_or(partition_totals{}), served(), notes};
  }

  /// Longer than the part of a key that the index keeps in its nodes.
  const std::string long_prefix = std::string(100, 'p');
  leader_notes notes;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(sorted_set_tests, fixture)

CAF_TEST(a command on one element of many uses few rows) {
  fill("z", 40'000);
  fill("small", 3);
  context.limits.rows_read = 16;
  context.limits.rows_written = 16;
  expect_success({{"zadd", "z", "777.5", "new"},
                  {"zincrby", "z", "20000", "5"},
                  {"zrank", "z", "30000"},
                  {"zrevrank", "z", "30000"},
                  {"zcount", "z", "100", "(39000"},
                  {"zrange", "z", "20000", "20000"},
                  {"zrangebyscore", "z", "9", "inf", "limit", "30000", "1"},
                  {"zrevrangebyscore", "z", "inf", "9", "limit", "30000", "1"},
                  {"zrem", "z", "12345"},
                  {"zpopmin", "z"},
                  {"bzpopmax", "z", "0"},
                  {"zremrangebyrank", "z", "9000", "9000"},
                  {"zinter", "2", "z", "small"},
                  {"zdiff", "2", "small", "z"}});
}

CAF_TEST(long members with equal scores cost a logarithmic number of rows) {
  fill("z", 10'000, long_prefix, 0);
  context.limits.rows_read = 50;
  auto member = long_prefix + "5000";
  expect_success({{"zrank", "z", member},
                  {"zlexcount", "z", "[" + member, "(" + member + "9"},
                  {"zadd", "z", "0", member + "x"},
                  {"zrem", "z", member}});
}

CAF_TEST(a geo search reads only nearby cells) {
  line command{"geoadd", "g"};
  for (int x = 0; x < 100; ++x)
    for (int y = 0; y < 80; ++y)
      command.insert(command.end(), {std::to_string(x), std::to_string(y),
                                     std::to_string(x * 100 + y)});
  call(command);
  context.limits.rows_read = 50;
  auto found
    = call({"geosearch", "g", "frommember", "5010", "byradius", "120", "km"});
  CAF_CHECK_EQUAL(found.items.size(), 5U);
}

CAF_TEST(removing the last element leaves no rows) {
  fill("z", 900, long_prefix);
  call({"zincrby", "z", "500", long_prefix + "7"});
  call({"zrem", "z", long_prefix + "8"});
  call({"zremrangebyscore", "z", "100", "600"});
  call({"zpopmax", "z", "100"});
  call({"zpopmin", "z", "900"});
  CAF_CHECK_EQUAL(data_rows(), 0U);
  CAF_CHECK_EQUAL(stored.count(row_key::garbage), 0U);
}

CAF_TEST(removing most elements writes only those that remain) {
  fill("z", 5000);
  fill("all", 5000);
  call({"pexpire", "z", "5000"});
  context.limits.rows_written = 40;
  CAF_CHECK_EQUAL(call({"zremrangebyrank", "z", "10", "-11"}).number, 4980);
  CAF_CHECK_EQUAL(call({"zremrangebyscore", "all", "0", "inf"}).number, 5000);
  context.limits = {};
  finish_chores();
  CAF_CHECK_EQUAL(call({"zrank", "z", "4990"}).number, 10);
  CAF_CHECK_EQUAL(call({"pttl", "z"}).number, 5000);
  CAF_CHECK_EQUAL(call({"zpopmin", "z", "99"}).items.size(), 40U);
  CAF_CHECK_EQUAL(data_rows(), 0U);
}

CAF_TEST(a large removal works if the remainder cannot be rewritten) {
  fill("z", 4000);
  call({"zadd", "z", "-1", std::string(500'000, 'x')});
  context.limits.bytes_written = 400'000;
  CAF_CHECK_EQUAL(call({"zremrangebyrank", "z", "1", "2500"}).number, 2500);
  context.limits = {};
  context.disk_full = true;
  CAF_CHECK_EQUAL(call({"zremrangebyrank", "z", "1", "1400"}).number, 1400);
  CAF_CHECK(fails_with({"zadd", "z", "1", "new"}, "full"));
  CAF_CHECK_EQUAL(call({"zcard", "z"}).number, 101);
}

CAF_TEST(a command that exceeds a limit changes nothing) {
  fill("z", 3000);
  context.limits.rows_read = 2000;
  context.limits.rows_written = 500;
  context.limits.value_bytes = 10;
  CAF_CHECK(fails_with({"zadd", "z", "1", "a", "2", long_prefix}, "too large"));
  CAF_CHECK(fails_with({"zrange", "z", "0", "-1"}, "2000 members"));
  CAF_CHECK(fails_with({"zunion", "1", "z"}, "2000 rows"));
  CAF_CHECK(fails_with({"zpopmin", "z", "600"}, "500 rows"));
  CAF_CHECK(fails_with({"zrangestore", "z", "z", "0", "600"}, "500 rows"));
  CAF_CHECK_EQUAL(call({"zintercard", "2", "z", "z", "limit", "5"}).number, 5);
  CAF_CHECK_EQUAL(call({"zcard", "z"}).number, 3000);
}

CAF_TEST(negative zero is stored as zero) {
  call({"zadd", "z", "-0", "b", "0", "a"});
  CAF_CHECK_EQUAL(call({"zscore", "z", "b"}).text, "0");
  CAF_CHECK_EQUAL(call({"zrank", "z", "b"}).number, 1);
}

CAF_TEST(a score has the fewest digits that keep its value) {
  // Redis 7.2 replies with each of these texts for that score.
  for (std::string text :
       {"0.1", "-2.75", "100", "0.000001", "1e-7", "0.0012345678",
        "1.2345678e-4", "4012.675735977006", "2.5021087868519956e+6",
        "12345.678901", "1000000000000000", "4611686018427387904", "1e+19",
        "12345678901234567000", "1.7976931348623157e+308", "5e-324", "inf",
        "-inf"}) {
    call({"zadd", "z", text, "a"});
    CAF_CHECK_EQUAL(call({"zscore", "z", "a"}).text, text);
  }
  CAF_CHECK_EQUAL(sorted_sets::double_text(-0.0), "-0");
  CAF_CHECK_EQUAL(sorted_sets::double_text(-std::nan("")), "nan");
}

CAF_TEST(items can be copied in repeated parts) {
  fill("z", 500, long_prefix, -3);
  auto db = open_database();
  auto source = db.find("z").value();
  auto copy = db.new_collection(value_kind::sorted_set);
  uint64_t cursor = 0;
  do {
    collection_part part{64};
    cursor = read_part(db, source, cursor, part);
    add_part(db, copy, part.sorted_items());
    add_part(db, copy, part.sorted_items());
  } while (cursor != 0);
  db.store("copy", copy, std::nullopt);
  auto contents = [&db](const std::string& key) {
    return encode(
      test::call_on_rows(db, {"zrange", key, "0", "-1", "withscores"}));
  };
  CAF_CHECK(contents("copy") == contents("z"));
  CAF_CHECK_EQUAL(copy.size, 500U);
  CAF_CHECK(db.status() == operation_status::ok);
}

CAF_TEST(an item without a valid score is rejected) {
  for (const auto& score : {sorted_sets::encode_score(std::nan("")),
                            std::string(7, '1'), std::string(9, '1')}) {
    auto db = open_database();
    store_collection(db, "z", value_kind::sorted_set, {{"a", score}}, 0);
    CAF_CHECK(db.status() == operation_status::invalid);
  }
}

CAF_TEST(a missing row fails the command) {
  fill("z", 100, long_prefix);
  auto prefix = row_key::elements(0, 1);
  for (const auto& [key, value] : std::map{stored.rows}) {
    if (key.compare(0, prefix.size(), prefix) != 0)
      continue;
    stored.rows.erase(key);
    auto db = open_database();
    test::call_on_rows(db, {"zpopmin", "z", "100"});
    CAF_REQUIRE(db.status() == operation_status::storage_failed);
    stored.rows[key] = value;
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace sorted_set_test
