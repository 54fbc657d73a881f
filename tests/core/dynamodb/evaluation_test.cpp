// What conditions, updates and projections make of an item.

#define CAF_SUITE dynamodb.evaluation

#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/tests/core/dynamodb/expression_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace evaluation_test {

using namespace covey::core::dynamodb;
using namespace covey::test;

namespace {

const item& sample() {
  static const auto result = item_from(R"({
    'n': {'N': '2.0'}, 'word': {'S': 'pear'}, 'clef': {'S': 'ü𝄢'},
    'raw1': {'B': 'AP8B'}, 'flag': {'BOOL': true}, 'nil': {'NULL': true},
    'ss': {'SS': ['a', 'b']}, 'ns': {'NS': ['1', '2']},
    'l': {'L': [{'S': 'a'}, {'M': {'x': {'N': '1'}}}, {'N': '3'}]},
    'doc': {'M': {'x': {'N': '1'}, 'y': {'L': []}}}})");
  return result;
}

void check_conditions(bool expected, std::initializer_list<const char*> texts) {
  for (const auto* text : texts)
    if (holds(sample_parser().parse_condition(text, "x"), sample()) != expected)
      CAF_ERROR(text);
}

/// The attribute `name` after the update, or the error.
std::string updated(const std::string& text, const std::string& name = {},
                    const item& old = sample()) {
  std::string result;
  auto error = error_text([&text, &name, &old, &result] {
    auto next = apply_update(sample_parser().parse_update(text), old);
    result = quoted_text(project(next, {{path_step{name}}}));
  });
  return result + error;
}

std::string projected(const std::string& text) {
  return quoted_text(project(sample(), sample_parser().parse_projection(text)));
}

const std::string too_large
  = "Item size to update has exceeded the maximum allowed size";

} // namespace

CAF_TEST(comparisons need values of one type) {
  check_conditions(true, {"n = :2", "n < :10", "n <= :2", "n >= :2", ":3 > n",
                          "word > :pe", "raw1 > :b", "ss = :ss", "l[1] = :m",
                          "n BETWEEN doc.x AND l[2]", "n IN (:a, gone, :2)",
                          "n <> :a", "nil = :nil", "flag = :yes"});
  check_conditions(false, {"n < :2", "n > :2", "n <> :2", "n < :a", "n >= :a",
                           "n BETWEEN :3 AND :10", "n IN (:1, :3)", "ns = :ns",
                           "l[1] <= doc", "l[1] >= doc"});
}

CAF_TEST(of the comparisons with a missing attribute only inequality holds) {
  check_conditions(true, {"gone <> :1", "n <> gone", "gone <> lost",
                          "size(gone) <> :1", "NOT gone < :1"});
  check_conditions(false, {"gone = lost", "gone < :1", "gone IN (:1, lost)",
                           "n BETWEEN gone AND :3", "contains(gone, :a)"});
}

CAF_TEST(a path enters only maps by name and lists by index) {
  check_conditions(true, {"attribute_exists(nil)", "attribute_exists(l[1].x)",
                          "attribute_not_exists(gone.x[0])"});
  check_conditions(false, {"attribute_exists(ss[0])", "attribute_exists(l.x)",
                           "attribute_exists(doc[0])", "attribute_exists(l[3])",
                           "attribute_exists(#dotted)"});
}

CAF_TEST(functions apply to the types that DynamoDB defines them for) {
  check_conditions(true, {"contains(word, :ear)", "contains(raw1, :b)",
                          "contains(ss, :a)", "contains(ns, n)",
                          "contains(l, :m)", "begins_with(word, :pe)",
                          "begins_with(raw1, :b)", "attribute_type(ns, :NS)"});
  check_conditions(false,
                   {"contains(n, :2)", "contains(ss, :ss)", "contains(doc, :1)",
                    "contains(ns, :3)", "begins_with(word, :ear)",
                    "begins_with(:pe, word)", "begins_with(doc.x, l[1].x)",
                    "attribute_type(ss, :NS)"});
}

CAF_TEST(size counts code units and bytes and members) {
  check_conditions(true, {"size(clef) = :3", "size(raw1) = :3", "size(l) = :3",
                          "size(ss) = size(doc)", "size(doc.y) < :1"});
  check_conditions(false, {"size(n) < :10", "size(flag) < :10"});
}

CAF_TEST(an update reads all operands from the old item) {
  CAF_CHECK_EQUAL(updated("SET n = word, word = n", "word"),
                  "{'word':{'N':'2'}}");
  CAF_CHECK_EQUAL(updated("REMOVE n SET x = n - :3", "x"), "{'x':{'N':'-1'}}");
  CAF_CHECK_EQUAL(updated("SET y = :1, x = if_not_exists(y, :2) + n", "x"),
                  "{'x':{'N':'4'}}");
  CAF_CHECK_EQUAL(updated("SET x = if_not_exists(n, gone)", "x"),
                  "{'x':{'N':'2'}}");
  CAF_CHECK_EQUAL(updated("SET x = list_append(if_not_exists(x, :l), :l)", "x"),
                  "{'x':{'L':[{'N':'1'},{'N':'1'}]}}");
}

CAF_TEST(list indexes are old positions and those past the end append) {
  CAF_CHECK_EQUAL(
    updated("REMOVE l[0], l[3], l[1] SET l[9] = :2, l[4] = :1", "l"),
    "{'l':{'L':[{'N':'3'},{'N':'1'},{'N':'2'}]}}");
  CAF_CHECK_EQUAL(updated("REMOVE l[0], l[1].x ADD l[2] :1", "l"),
                  "{'l':{'L':[{'M':{}},{'N':'4'}]}}");
}

CAF_TEST(random changes of a list agree with a model) {
  std::mt19937 random{49};
  for (int round = 0; round < 200; ++round) {
    auto size = random() % 6;
    auto old
      = item_from("{'l':{'L':[" + repeated(size, "{'S':'@'}", ",") + "]}}");
    std::string sets = "SET x = :1";
    std::string removals = " REMOVE y";
    std::string expected;
    for (size_t i = 0; i < 8; ++i) {
      auto choice = random() % 3;
      auto path = ", l[" + std::to_string(i) + ']';
      if (choice == 0) {
        removals += path;
      } else if (choice == 1) {
        sets += path + " = :a";
        expected += ",{'S':'a'}";
      } else if (i < size) {
        expected += ",{'S':'" + std::to_string(i) + "'}";
      }
    }
    CAF_CHECK_EQUAL(updated(sets + removals, "l", old),
                    "{'l':{'L':[" + expected.erase(0, 1) + "]}}");
  }
}

CAF_TEST(sets are joined and reduced and vanish when empty) {
  CAF_CHECK_EQUAL(updated("ADD ns :ns", "ns"), "{'ns':{'NS':['1','2','3']}}");
  CAF_CHECK_EQUAL(updated("ADD x :ss", "x"), "{'x':{'SS':['a','b']}}");
  CAF_CHECK_EQUAL(updated("DELETE ns :ns", "ns"), "{'ns':{'NS':['1']}}");
  CAF_CHECK_EQUAL(updated("DELETE ss :ss", "ss"), "{}");
  CAF_CHECK_EQUAL(updated("DELETE x :ss", "x"), "{}");
}

CAF_TEST(every action needs its parent) {
  for (const auto* text :
       {"SET gone.x = :1", "REMOVE gone[0]", "ADD l.x :1", "DELETE doc[0] :ss",
        "SET l[3].x = :1", "SET n.x = :1", "REMOVE ss[0]"})
    CAF_CHECK_EQUAL(updated(text), "The document path provided in the update "
                                   "expression is invalid for update");
}

CAF_TEST(an operand that is missing or has another type is refused) {
  CAF_CHECK_EQUAL(updated("SET x = gone + :1"),
                  "The provided expression refers to an attribute that does "
                  "not exist in the item");
  for (const auto* text : {"SET x = word + :1", "SET x = list_append(l, ss)",
                           "ADD word :1", "ADD ss :ns", "DELETE n :ns"})
    CAF_CHECK_EQUAL(
      updated(text),
      "An operand in the update expression has an incorrect data type");
  CAF_CHECK_NOT_EQUAL(updated("ADD n :huge"), "{}");
}

CAF_TEST(an update can fill an item to the limit and no further) {
  item old{
    {"x", {attribute_type::string, std::string(max_item_bytes - 3, 'x')}}};
  CAF_CHECK_EQUAL(updated("SET y = :a", "y", old), "{'y':{'S':'a'}}");
  CAF_CHECK_EQUAL(updated("SET y = :pe", "y", old), too_large);
  CAF_CHECK_EQUAL(updated("SET y = x REMOVE x", "x", old), "{}");
}

CAF_TEST(copying a large attribute stops before the later actions) {
  attribute text{attribute_type::string, std::string(300'000, 'x')};
  item old{{"x", {attribute_type::list, {}, {text}}}};
  CAF_CHECK_EQUAL(updated("SET p = x, q = x, r = gone", {}, old), too_large);
  CAF_CHECK_EQUAL(updated("SET p = list_append(x, x), r = gone", {}, old),
                  too_large);
}

CAF_TEST(an update cannot nest an item too deeply) {
  auto x = item_from("{'m': {'M': {}}}");
  auto update = sample_parser().parse_update("SET m.m = m");
  auto error = error_text([&x, &update] {
    for (size_t i = 0; i < max_nesting; ++i)
      x = apply_update(update, x);
  });
  CAF_CHECK_EQUAL(error.rfind("Nesting Levels have exceeded", 0), 0u);
  CAF_CHECK(!is_too_deep(x));
}

CAF_TEST(a projection keeps the order of lists and omits what is missing) {
  CAF_CHECK_EQUAL(projected("n, l[2], l[7], l[1].x, doc.y"),
                  "{'doc':{'M':{'y':{'L':[]}}},'l':{'L':[{'M':{'x':{'N':'1'}}},"
                  "{'N':'3'}]},'n':{'N':'2'}}");
  CAF_CHECK_EQUAL(projected("gone, doc.gone, l[1].gone, ss[0]"), "{}");
}

} // namespace evaluation_test
