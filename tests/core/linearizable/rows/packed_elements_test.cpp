// Small hashes and sets in the row of their key.

#define CAF_SUITE core.packed_elements

#include "covey/core/linearizable/rows/packed_elements.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace packed_elements_test {

using namespace covey::core;

namespace {

struct packing_fixture : test::executor_fixture {
  std::string head_row() const {
    return row_key::head(0, context.slot_for("h"), "h");
  }
  key_head head() {
    commit();
    return decode_head(stored.rows.at(head_row())).value();
  }
  size_t element_rows() {
    commit();
    finish_chores();
    return stored.count(row_key::data(0) + 'e');
  }
  std::map<std::string, std::string> fields() {
    std::map<std::string, std::string> result;
    auto all = call({"hgetall", "h"}).items;
    for (size_t i = 0; i + 1 < all.size(); i += 2)
      result.emplace(all[i].text, all[i + 1].text);
    return result;
  }
  void fill(size_t count) {
    for (size_t i = 0; i < count; ++i)
      call({"hset", "h", std::to_string(i), "v"});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(packed_elements_tests, packing_fixture)

CAF_TEST(a small hash is one row with a fixed format) {
  call({"hset", "h", "b", "22", "a", ""});
  auto stored_head = head();
  CAF_CHECK(stored_head.is_packed());
  CAF_CHECK_EQUAL(stored_head.value, std::string("\1a\0\1b\2", 6) + "22");
  CAF_CHECK_EQUAL(element_rows(), 0U);
  stored.lookups = stored.scanned_rows = 0;
  CAF_CHECK_EQUAL(fields().size(), 2U);
  CAF_CHECK_EQUAL(stored.scanned_rows, 0U);
}

CAF_TEST(a hash keeps its expiry when it spills and is packed again) {
  fill(packed_elements::max_count);
  call({"pexpire", "h", "5000"});
  CAF_CHECK(head().is_packed());
  fill(packed_elements::max_count + 1);
  CAF_CHECK_EQUAL(element_rows(), packed_elements::max_count + 1);
  for (size_t i = 0; i < packed_elements::max_count; ++i)
    call({"hdel", "h", std::to_string(i)});
  CAF_CHECK(head().is_packed());
  CAF_CHECK_EQUAL(element_rows(), 0U);
  CAF_CHECK(call({"pttl", "h"}).number == 5000);
}

CAF_TEST(a hash that was large is not scanned when it shrinks) {
  fill(5000);
  commit();
  stored.scanned_rows = 0;
  for (size_t i = 1; i < 5000; ++i)
    call({"hdel", "h", std::to_string(i)});
  CAF_CHECK_EQUAL(stored.scanned_rows, 0U);
  CAF_CHECK_EQUAL(element_rows(), 1U);
  CAF_CHECK_EQUAL(fields().size(), 1U);
}

CAF_TEST(a hash that spills and shrinks in one command leaks no rows) {
  call({"hset", "h", "a", "1"});
  call({"hset", "h", "b", std::string(2000, 'x'), "b", "2"});
  call({"del", "h"});
  CAF_CHECK_EQUAL(element_rows(), 0U);
}

CAF_TEST(changes of a few large fields do not scan the hash again) {
  call({"hset", "h", "a", std::string(2000, 'x'), "b", std::string(2000, 'x')});
  call({"hset", "h", "c", "1"});
  commit();
  stored.scanned_rows = 0;
  for (int i = 0; i < 10; ++i) {
    call({"hdel", "h", "c"});
    call({"hset", "h", "c", "1"});
    CAF_CHECK_GREATER(byte_reader{head().value}.varint(), 2000U);
  }
  CAF_CHECK_EQUAL(stored.scanned_rows, 0U);
}

CAF_TEST(a scan that continues after the hash was packed misses no field) {
  fill(300);
  auto first = call({"hscan", "h", "0", "count", "100"});
  std::set<std::string> seen;
  for (const auto& x : first.items.at(1).items)
    seen.insert(x.text);
  for (size_t i = 20; i < 300; ++i)
    call({"hdel", "h", std::to_string(i)});
  CAF_REQUIRE(head().is_packed());
  auto rest = call({"hscan", "h", first.items.at(0).text});
  CAF_CHECK_EQUAL(rest.items.at(0).text, "0");
  for (const auto& x : rest.items.at(1).items)
    seen.insert(x.text);
  for (size_t i = 0; i < 20; ++i)
    CAF_CHECK_EQUAL(seen.count(std::to_string(i)), 1U);
}

CAF_TEST(random changes around the limits agree with a map) {
  std::mt19937_64 random{1};
  std::map<std::string, std::string> model;
  size_t changes_of_form = 0;
  auto was_packed = true;
  for (int i = 0; i < 4000; ++i) {
    auto field = std::string(random() % 20 == 0 ? 70 : 0, 'f')
                 + std::to_string(random() % 40);
    if (i % 200 < 80) {
      std::string value(random() % 10 == 0 ? 200 : random() % 30, 'v');
      CAF_REQUIRE(call({"hset", "h", field, value}).number
                  == (model.count(field) == 0 ? 1 : 0));
      model[field] = value;
    } else if (auto next = model.lower_bound(field); next != model.end()) {
      CAF_REQUIRE(call({"hget", "h", next->first}).text == next->second);
      CAF_REQUIRE(call({"hdel", "h", next->first}).number == 1);
      model.erase(next);
    }
    CAF_REQUIRE(fields() == model);
    if (model.empty())
      continue;
    auto is_packed = head().is_packed();
    changes_of_form
      += std::exchange(was_packed, is_packed) != is_packed ? 1 : 0;
    CAF_REQUIRE_EQUAL(element_rows(), is_packed ? 0 : model.size());
  }
  CAF_CHECK_GREATER(changes_of_form, 10U);
}

CAF_TEST(a damaged row is an error and no partial reply) {
  call({"hset", "h", "a", "1", "b", "2"});
  commit();
  auto& row = stored.rows.at(head_row());
  row.pop_back();
  CAF_CHECK(!is_valid_row(head_row(), row));
  CAF_CHECK(call({"hgetall", "h"}).is_error());
  CAF_CHECK(call({"hset", "h", "c", "3"}).is_error());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace packed_elements_test
