// What a PartiQL statement reads or writes, given its table's keys.

#define CAF_SUITE dynamodb.partiql_planner

#include "covey/core/base/base64.hpp"
#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/expressions/operators.hpp"
#include "covey/core/dynamodb/partiql/next_token.hpp"
#include "covey/core/dynamodb/partiql/planner.hpp"
#include "covey/core/dynamodb/partiql/term_parser.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/values/number.hpp"
#include "covey/tests/core/dynamodb/refusal.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <random>

namespace partiql_planner_test {

using namespace covey::core;
using namespace covey::core::dynamodb;
using namespace covey::core::dynamodb::partiql;

using covey::test::refusal_of;

namespace {

/// Each letter names an attribute, which is a number.
key_schema keys_of(std::string_view partition, std::string_view sort) {
  key_schema result;
  for (auto x : partition)
    result.partition.push_back({{x}, attribute_type::number});
  for (auto x : sort)
    result.sort.push_back({{x}, attribute_type::number});
  return result;
}

item item_of(const std::string& literal) {
  return parse_statement("INSERT INTO tab VALUE " + literal, {}).inserted;
}

statement select_where(const std::string& rest) {
  return parse_statement("SELECT * FROM tab WHERE " + rest, {});
}

/// Such as "(1 >2)(3)", "()" for a scan, or the error.
std::string ranges_of(const std::string& rest,
                      const key_schema& keys = keys_of("p", "s")) {
  std::string result;
  auto error = refusal_of([&rest, &keys, &result] {
    auto found = find_key_ranges(select_where(rest), keys);
    for (const auto& range : found.ranges) {
      result += '(';
      for (const auto& value : range.partition)
        result += format_number(value.bytes);
      for (const auto& x : range.sort)
        result += ' ' + std::string{operator_name(x.what)}
                  + format_number(x.value.bytes);
      result += ')';
    }
    result += found.is_reverse ? " reverse" : "";
  });
  return error == "accepted" ? result : error;
}

bool mentions(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

/// The numbers from 0, as the operands of IN.
std::string list_of(int count) {
  std::string result = "[0";
  for (int i = 1; i < count; ++i)
    result += ',' + std::to_string(i);
  return result + ']';
}

bool is_within(const key_range& range, const key_schema& keys, const item& x) {
  for (size_t i = 0; i < range.partition.size(); ++i)
    if (!(*find_attribute(x, keys.partition[i].name) == range.partition[i]))
      return false;
  for (size_t i = 0; i < range.sort.size(); ++i) {
    const auto& [what, value, high] = range.sort[i];
    auto test = combine(
      what, expression{expression::kind::path, {}, {{keys.sort[i].name}}},
      expression{expression::kind::value, value},
      expression{expression::kind::value, high});
    if (!holds(test, x))
      return false;
  }
  return true;
}

std::string random_condition(std::mt19937& random, int depth) {
  if (depth > 0 && random() % 4 != 0) {
    auto left = random_condition(random, depth - 1);
    const auto* junction = random() % 3 == 0 ? " OR " : " AND ";
    return '(' + left + junction + random_condition(random, depth - 1) + ')';
  }
  std::string name{"pppsstx"[random() % 7]};
  auto value = std::to_string(random() % 3);
  const std::string forms[] = {name + " = " + value,
                               value + " = " + name,
                               name + " IN [1, " + value + "]",
                               name + " < " + value,
                               value + " <= " + name,
                               name + " BETWEEN " + value + " AND 2",
                               "NOT " + name + " = " + value};
  return forms[random() % std::size(forms)];
}

} // namespace

CAF_TEST(equalities on the partition key avoid a scan) {
  CAF_CHECK_EQUAL(ranges_of("p = 1 AND x = 2"), "(1)");
  CAF_CHECK_EQUAL(ranges_of("p = 1 AND 2 < s"), "(1 >2)");
  CAF_CHECK_EQUAL(ranges_of("s < 5 AND p = 1 AND s >= 2"), "(1 BETWEEN2)");
  CAF_CHECK_EQUAL(ranges_of("p IN [2, 1, 2] AND s = 3"), "(1 =3)(2 =3)");
  CAF_CHECK_EQUAL(ranges_of("x = 1 AND (p = 1 AND s > 1 OR p = 2)"),
                  "(1 >1)(2)");
  CAF_CHECK_EQUAL(ranges_of("p = 1 AND s IN [10, 9]"), "(1 =9)(1 =10)");
  CAF_CHECK_EQUAL(ranges_of("p = 1 AND (s < 5 OR s > 3)"), "(1)");
  for (const auto* scan : {"p > 1", "s = 1", "p = 1 OR x = 2", "NOT p = 1",
                           "p = x", "p IN [1, x]"})
    CAF_CHECK_EQUAL(ranges_of(scan), "()");
  CAF_CHECK(mentions(ranges_of("p = 'a'"), "data type"));
  CAF_CHECK(mentions(ranges_of("p = 1 AND s > 'a'"), "data type"));
}

CAF_TEST(a key of several attributes is used from the left) {
  auto keys = keys_of("pq", "st");
  CAF_CHECK_EQUAL(ranges_of("p = 1", keys), "()");
  CAF_CHECK_EQUAL(ranges_of("q = 2 AND p = 1 AND t = 4", keys), "(12)");
  CAF_CHECK_EQUAL(
    ranges_of("p = 1 AND q = 2 AND s = 3 AND t < 4 ORDER BY t DESC", keys),
    "(12 =3 <4) reverse");
  CAF_CHECK(mentions(ranges_of("p = 1 AND q = 2 ORDER BY t", keys), "order"));
  CAF_CHECK(mentions(ranges_of("p = 1 AND q = 2 ORDER BY s, t DESC", keys),
                     "one direction"));
}

CAF_TEST(the number of ranges is bounded) {
  CAF_CHECK_EQUAL(ranges_of("s IN " + list_of(100) + " AND p IN [1, 2]"),
                  "(1)(2)");
  CAF_CHECK_EQUAL(ranges_of("s IN " + list_of(100) + " OR s = 100"), "()");
  CAF_CHECK(mentions(ranges_of("p IN " + list_of(100) + " OR p = 100"),
                     "Too many decomposed"));
}

CAF_TEST(only the keys can order the result) {
  CAF_CHECK_EQUAL(ranges_of("p = 1 ORDER BY s DESC"), "(1) reverse");
  CAF_CHECK_EQUAL(ranges_of("p IN [1, 2] ORDER BY p DESC"), "(2)(1)");
  CAF_CHECK_EQUAL(ranges_of("p IN [2, 1] AND s IN [3, 4] ORDER BY p, s DESC"),
                  "(1 =4)(1 =3)(2 =4)(2 =3) reverse");
  CAF_CHECK(
    mentions(ranges_of("p IN [1, 2] ORDER BY s"), "Must have hash key"));
  CAF_CHECK(mentions(ranges_of("p = 1 ORDER BY x"), "part of the primary key"));
  CAF_CHECK(mentions(ranges_of("x = 1 ORDER BY p"), "non-optional hash key"));
}

CAF_TEST(every matching item is in exactly one range) {
  std::vector<item> items;
  for (int i = 0; i < 81; ++i) {
    auto digit = [i](int unit) {
      return std::to_string(i / unit % 3);
    };
    items.push_back(item_of("{'p': " + digit(1) + ", 's': " + digit(3)
                            + ", 't': " + digit(9) + ", 'x': " + digit(27)
                            + "}"));
  }
  const key_schema schemas[] = {keys_of("p", ""), keys_of("p", "s"),
                                keys_of("p", "st"), keys_of("ps", "t")};
  std::mt19937 random{49};
  for (int round = 0; round < 2000; ++round) {
    auto text = random_condition(random, 3);
    auto select = select_where(text);
    const auto& keys = schemas[round % 4];
    auto ranges = find_key_ranges(select, keys).ranges;
    for (const auto& x : items) {
      auto count = std::count_if(ranges.begin(), ranges.end(),
                                 [&keys, &x](const key_range& y) {
                                   return is_within(y, keys, x);
                                 });
      if (holds(select.where.value(), x) && count != 1)
        CAF_FAIL(text << " reads an item " << count << " times");
    }
  }
}

CAF_TEST(a write is conditional on the rest of its where clause) {
  auto allows = [](const std::string& text, const std::string& stored) {
    auto write = plan_write(parse_statement(text, {}), keys_of("p", ""));
    CAF_CHECK(write.attributes == item_of("{'p': 1}"));
    return !write.condition || holds(*write.condition, item_of(stored));
  };
  const std::string stored = "{'p': 1, 'x': 2}";
  CAF_CHECK(allows("INSERT INTO tab VALUE {'p': 1}", "{}"));
  CAF_CHECK(!allows("INSERT INTO tab VALUE {'p': 1}", stored));
  CAF_CHECK(!allows("UPDATE tab SET x = 1 WHERE p = 1", "{}"));
  CAF_CHECK(allows("UPDATE tab SET x = 1 WHERE x = 2 AND 1 = p", stored));
  CAF_CHECK(!allows("UPDATE tab SET x = 1 WHERE p = 1 AND p = 2", stored));
  CAF_CHECK(allows("DELETE FROM tab WHERE p = 1 AND x = 3", "{}"));
  CAF_CHECK(!allows("DELETE FROM tab WHERE p = 1 AND x = 3", stored));
  CAF_CHECK(
    !allows("EXISTS(SELECT * FROM tab WHERE p = 1 AND x IS MISSING)", "{}"));
  for (const std::string text :
       {"DELETE FROM tab", "DELETE FROM tab WHERE p = 1 OR p = 2"})
    CAF_CHECK(mentions(refusal_of([&allows, &text] {
                         allows(text, "{}");
                       }),
                       "mandatory equality"));
}

CAF_TEST(a token yields only a valid position of its own statement) {
  table_schema table{7, 1, keys_of("p", "s")};
  token_format format{1, table, nullptr, 2};
  auto key = item_of("{'p': -1.5, 's': 1e100}");
  auto token = format.encode({1, key});
  CAF_CHECK_EQUAL(format.decode(token).range, 1u);
  CAF_CHECK(format.decode(token).after == key);
  CAF_CHECK(!format.decode(format.encode({1})).after);
  CAF_CHECK(mentions(refusal_of([&table, &token] {
                       token_format(2, table, nullptr, 2).decode(token);
                     }),
                     "does not match"));
  auto bytes = base64_decode(token).value();
  for (size_t i = 0; i < bytes.size() * 8; ++i) {
    auto damaged = bytes;
    damaged[i / 8] = static_cast<char>(damaged[i / 8] ^ (1 << (i % 8)));
    auto error = refusal_of([&format, &damaged, &table] {
      auto position = format.decode(base64_encode(damaged));
      CAF_CHECK(position.range < 2
                && has_key(table.keys, position.after.value()));
    });
    CAF_CHECK(error == "accepted" || mentions(error, "NextToken"));
  }
}

} // namespace partiql_planner_test
