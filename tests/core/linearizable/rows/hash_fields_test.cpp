// The expiry of hash fields under clocks that jump, and its cost.

#define CAF_SUITE core.hash_fields

#include "covey/core/linearizable/rows/hash_fields.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace hash_fields_test {

using namespace covey::core;
using std::to_string;

namespace {

struct expiry_fixture : test::executor_fixture {
  /// Sets the fields with the numbers from `first` on.
  reply fill(size_t first, size_t count, uint64_t at_ms) {
    line words{"hsetex",         "h",      "pxat",
               to_string(at_ms), "fields", to_string(count)};
    for (auto i = first; i < first + count; ++i)
      words.insert(words.end(), {to_string(i), "v"});
    return call(std::move(words));
  }
  int64_t first_number(line words) {
    return call(std::move(words)).items.at(0).number;
  }
  size_t length() {
    return static_cast<size_t>(call({"hlen", "h"}).number);
  }
  /// Commits, and returns the number of rows that have changed.
  size_t changed_rows() {
    size_t result = 0;
    for_each_effect(commit(), [&result](std::string_view key, auto) {
      result += key.front() == row_key::all_data.front() ? 1 : 0;
    });
    return result;
  }
  size_t data_rows() {
    commit();
    finish_chores();
    return stored.count(row_key::all_data);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(hash_fields_tests, expiry_fixture)

CAF_TEST(the stored form of a value is fixed) {
  auto marked = std::string{hash_envelope} + "\x05v";
  CAF_CHECK_EQUAL(encode(hash_value{"v", 5}), marked);
  CAF_CHECK_EQUAL(encode(hash_value{"v"}), "v");
  call({"hset", "h", "f", marked});
  CAF_CHECK_EQUAL(call({"hget", "h", "f"}).text, marked);
  CAF_CHECK_EQUAL(first_number({"httl", "h", "fields", "1", "f"}), -1);
}

CAF_TEST(seconds are rounded up so that a live field never reports zero) {
  fill(0, 1, context.now_ms + 1001);
  CAF_CHECK_EQUAL(first_number({"httl", "h", "fields", "1", "0"}), 2);
  CAF_CHECK_EQUAL(first_number({"hexpiretime", "h", "fields", "1", "0"}), 1002);
  context.now_ms += 1000;
  context.clock_doubt_ms = 5;
  CAF_CHECK_EQUAL(first_number({"httl", "h", "fields", "1", "0"}), 1);
  CAF_CHECK_EQUAL(first_number({"hpttl", "h", "fields", "1", "0"}), 1);
}

CAF_TEST(
  a time beyond the limit of Redis is refused except in the unit of imports) {
  fill(0, 1, context.now_ms + 10);
  auto expire = [this](const char* command, const char* time) {
    return call({command, "h", time, "fields", "1", "0"});
  };
  CAF_CHECK_EQUAL(expire("hexpire", "9999999999999").text,
                  "ERR invalid expire time in 'hexpire' command");
  CAF_CHECK(expire("hpexpire", "70368744177663").is_error());
  CAF_CHECK(expire("hexpireat", "70368744178").is_error());
  CAF_CHECK(!expire("hexpireat", "70368744177").is_error());
  CAF_CHECK(!expire("hpexpireat", "199999999999999").is_error());
}

CAF_TEST(a command deletes few of many expired fields and hides the rest) {
  fill(0, 5000, context.now_ms + 10);
  fill(5000, 100, context.now_ms + 20);
  call({"hset", "h", "kept", "v"});
  commit();
  context.now_ms += 10;
  CAF_CHECK_EQUAL(length(), 101U);
  CAF_CHECK_LESS(changed_rows(), 200U);
  CAF_CHECK_EQUAL(length(), 101U);
  CAF_CHECK_EQUAL(changed_rows(), 0U);
  context.now_ms += 10;
  CAF_CHECK_EQUAL(call({"hrandfield", "h"}).text, "kept");
  commit();
  context.now_ms -= 1000;
  elect();
  CAF_CHECK_EQUAL(call({"hkeys", "h"}).items.size(), 1U);
  CAF_CHECK_EQUAL(call({"hset", "h", "5050", "v"}).number, 1);
  CAF_CHECK_EQUAL(call({"hdel", "h", "5051"}).number, 0);
  CAF_CHECK_EQUAL(length(), 2U);
  commit();
  context.now_ms += 1000;
  leader->do_chores(context, 50);
  CAF_CHECK_LESS(changed_rows(), 100U);
  CAF_CHECK_LESS(data_rows(), 5U);
  CAF_CHECK_EQUAL(length(), 2U);
}

CAF_TEST(an entry sweeps few fields unless writes owe more) {
  fill(0, 5000, context.now_ms + 10);
  call({"hset", "h", "kept", "v"});
  commit();
  context.now_ms += 10;
  CAF_CHECK_GREATER_OR_EQUAL(leader->do_chores(context, 2000), 500U);
  CAF_CHECK_LESS(changed_rows(), 200U);
  auto elements = row_key::data(0) + 'e';
  auto before = stored.count(elements);
  fill(5000, 1000, context.now_ms + 10);
  leader->do_chores(context, 0);
  commit();
  CAF_CHECK_LESS_OR_EQUAL(stored.count(elements), before);
}

CAF_TEST(a native read omits expired fields whose rows are still stored) {
  fill(0, 5000, context.now_ms + 10);
  fill(5000, 1, context.now_ms + 20);
  commit();
  context.now_ms += 10;
  auto value = transact({{}, {{key_step::kind::get, "h"}}}).steps.at(0).value;
  auto items = decode_items(value, value_kind::hash);
  CAF_CHECK_EQUAL(items.value_or(collection_items{}).size(), 1U);
}

CAF_TEST(expired fields count against no limit of a reader) {
  add_key_commands();
  fill(0, 5000, context.now_ms + 10);
  call({"hset", "h", "kept", "v"});
  commit();
  context.now_ms += 10;
  CAF_CHECK_EQUAL(length(), 1U);
  commit();
  context.limits.bytes_returned = 10'000;
  context.limits.bytes_held = 100'000;
  context.limits.rows_read = 1'000;
  CAF_CHECK_EQUAL(call({"hgetall", "h"}).items.size(), 2U);
  for (const auto* command : {"hkeys", "hvals"})
    CAF_CHECK_EQUAL(call({command, "h"}).items.size(), 1U);
  CAF_CHECK_EQUAL(call({"hrandfield", "h", "5"}).items.size(), 1U);
  size_t scanned = 0;
  std::string cursor = "0";
  do {
    auto page = call({"hscan", "h", cursor, "count", "10000"});
    CAF_REQUIRE_EQUAL(page.items.size(), 2U);
    cursor = page.items[0].text;
    scanned += page.items[1].items.size();
  } while (cursor != "0");
  CAF_CHECK_EQUAL(scanned, 2U);
  auto value = transact({{}, {{key_step::kind::get, "h"}}}).steps.at(0).value;
  CAF_CHECK(decode_items(value, value_kind::hash)
            == (collection_items{{"kept", "v"}}));
  CAF_CHECK_EQUAL(call({"copy", "h", "other"}).number, 1);
  CAF_CHECK_EQUAL(call({"hkeys", "other"}).items.size(), 1U);
}

CAF_TEST(a hash goes at once with its last field) {
  fill(0, 5000, context.now_ms + 10);
  commit();
  context.now_ms += 10;
  CAF_CHECK_EQUAL(call({"exists", "h"}).number, 0);
  CAF_CHECK_LESS(changed_rows(), 5U);
  CAF_CHECK_EQUAL(data_rows(), 0U);
}

CAF_TEST(fields expire in a full or read only keyspace but not in a standby) {
  fill(0, 300, context.now_ms + 10);
  fill(300, 1, context.now_ms + 20);
  context.disk_full = true;
  CAF_CHECK_EQUAL(first_number({"hpexpire", "h", "30", "fields", "1", "0"}), 1);
  context.now_ms += 20;
  context.read_only = true;
  context.may_expire = false;
  CAF_CHECK_EQUAL(length(), 301U);
  context.may_expire = true;
  CAF_CHECK_EQUAL(length(), 1U);
  context.now_ms += 10;
  CAF_CHECK_EQUAL(data_rows(), 0U);
}

CAF_TEST(a stale read hides expired fields and changes nothing) {
  fill(0, 2, context.now_ms + 10);
  fill(2, 1, context.now_ms + 20);
  commit();
  context.logs_expiry = false;
  context.now_ms += 10;
  CAF_CHECK_EQUAL(call({"hgetall", "h"}).items.size(), 2U);
  context.now_ms += 10;
  CAF_CHECK_EQUAL(call({"exists", "h"}).number, 0);
  CAF_CHECK_EQUAL(changed_rows(), 0U);
}

CAF_TEST(random changes under jumping clocks agree with a map) {
  std::mt19937_64 random{1};
  // The time of each field, or 0.
  std::map<std::string, uint64_t> model;
  auto latest_ms = context.now_ms;
  for (int step = 0; step < 600; ++step) {
    auto number = random() % 500;
    auto field = to_string(number);
    switch (random() % 6) {
      case 0: {
        auto count = random() % 4 == 0 ? 300 : 3;
        auto at_ms = latest_ms + 1 + random() % 100;
        fill(number, count, at_ms);
        for (; count > 0; --count)
          model[to_string(number++)] = at_ms;
        break;
      }
      case 1:
        CAF_REQUIRE(call({"hset", "h", field, "v"}).number
                    == (model.count(field) == 0 ? 1 : 0));
        model[field] = 0;
        break;
      case 2:
        if (auto i = model.lower_bound(field); i != model.end()) {
          CAF_REQUIRE(call({"hdel", "h", i->first}).number == 1);
          model.erase(i);
        }
        break;
      case 3:
        leader->do_chores(context, 1 + random() % 50);
        break;
      default:
        elect();
        context.now_ms += random() % 60;
        context.now_ms -= 20;
        latest_ms = std::max(latest_ms, context.now_ms);
    }
    for (auto i = model.begin(); i != model.end();)
      i = i->second != 0 && i->second <= context.now_ms ? model.erase(i) : ++i;
    CAF_REQUIRE_EQUAL(length(), model.size());
    CAF_REQUIRE_EQUAL(call({"hexists", "h", field}).number == 1,
                      model.count(field) == 1);
    if (step % 20 == 0)
      CAF_REQUIRE_EQUAL(call({"hkeys", "h"}).items.size(), model.size());
    commit();
  }
  call({"del", "h"});
  CAF_CHECK_EQUAL(data_rows(), 0U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace hash_fields_test
