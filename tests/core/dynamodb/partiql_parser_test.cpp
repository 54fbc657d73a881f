// The syntax of PartiQL statements, and what they compile to.

#define CAF_SUITE dynamodb.partiql_parser

#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/partiql/statement.hpp"
#include "covey/core/dynamodb/partiql/term_parser.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"
#include "covey/tests/core/dynamodb/refusal.hpp"

#include <caf/test/unit_test.hpp>

namespace partiql_parser_test {

using namespace covey::core;
using namespace covey::core::dynamodb;
using namespace covey::core::dynamodb::partiql;

namespace {

item item_of(const std::string& literal) {
  return parse_statement("INSERT INTO tab VALUE " + literal, {}).inserted;
}

std::string json_of(const std::string& literal) {
  json_writer out;
  write_json(out, item_of("{'a': " + literal + "}").at(0).value);
  return out.take();
}

item sample() {
  return item_of("{'n': 5, 's': 'abc', 'z': NULL, 'l': [1, {'x': 'y'}], "
                 "'t': <<'a', 'b'>>, 'from': TRUE}");
}

bool matches(const std::string& condition) {
  auto parsed = parse_statement("SELECT * FROM tab WHERE " + condition, {});
  return holds(parsed.where.value(), sample());
}

item updated(const std::string& literal, const std::string& clauses) {
  return apply_update(parse_statement("UPDATE tab " + clauses, {}).update,
                      item_of(literal));
}

bool refuses(const std::string& text, std::string_view reason,
             std::vector<attribute> parameters = {}) {
  auto error = covey::test::refusal_of([&text, &parameters] {
    parse_statement(text, std::move(parameters));
  });
  if (error.rfind(validation_error, 0) == 0
      && error.find(reason) != std::string::npos)
    return true;
  CAF_MESSAGE(text.substr(0, 200) << " gave " << error);
  return false;
}

std::string repeated(std::string_view text, size_t count) {
  std::string result;
  for (size_t i = 0; i < count; ++i)
    result += text;
  return result;
}

} // namespace

CAF_TEST(every type but binary has a literal) {
  CAF_CHECK_EQUAL(json_of("'it''s -- \"?\"'"), R"({"S":"it's -- \"?\""})");
  CAF_CHECK_EQUAL(json_of("''"), R"({"S":""})");
  CAF_CHECK_EQUAL(json_of("-1.50E+2"), R"({"N":"-150"})");
  CAF_CHECK_EQUAL(json_of("+.5"), R"({"N":"0.5"})");
  CAF_CHECK_EQUAL(json_of("[true, False, null, [], {}]"),
                  R"({"L":[{"BOOL":true},{"BOOL":false},{"NULL":true},)"
                  R"({"L":[]},{"M":{}}]})");
  CAF_CHECK_EQUAL(json_of("{'b': 1, 'a': 2}"),
                  R"({"M":{"a":{"N":"2"},"b":{"N":"1"}}})");
  CAF_CHECK_EQUAL(json_of("<<10, 9>>"), R"({"NS":["9","10"]})");
  CAF_CHECK_EQUAL(json_of("<<'b','a'>>"), R"({"SS":["a","b"]})");
}

CAF_TEST(literals that no attribute can hold are refused) {
  auto insert = [](const std::string& value) {
    return "INSERT INTO tab VALUE {'a': " + value + "}";
  };
  CAF_CHECK(refuses(insert("<<>>"), "Empty bags"));
  CAF_CHECK(refuses(insert("<<1, 'a'>>"), "Unsupported data type in Bag"));
  CAF_CHECK(refuses(insert("<<true>>"), "Unsupported data type in Bag"));
  CAF_CHECK(refuses(insert("<<1, 1.0>>"), "duplicates"));
  CAF_CHECK(refuses(insert("1, 'a': 2"), "Duplicate keys"));
  CAF_CHECK(refuses(insert("{1: 2}"), "keys of a map"));
  CAF_CHECK(refuses(insert("1e999"), "overflow"));
  CAF_CHECK(refuses(insert("-'a'"), "Expected a number"));
  CAF_CHECK(refuses("INSERT INTO tab VALUE [1]", "Unsupported operation"));
}

CAF_TEST(parameters are taken in order and must all be used) {
  attribute name{attribute_type::string, "a"};
  attribute bytes{attribute_type::binary, "\1"};
  auto parsed = parse_statement("INSERT INTO tab VALUE {?: <<?>>, 'b': '?'}",
                                {name, bytes});
  CAF_CHECK(parsed.inserted.at(0).value.type == attribute_type::binary_set);
  CAF_CHECK_EQUAL(parsed.inserted.at(1).value.bytes, "?");
  const std::string text = "SELECT * FROM tab WHERE a = ?";
  CAF_CHECK(refuses(text, "Number of parameters"));
  CAF_CHECK(refuses(text, "Number of parameters", {name, name}));
}

CAF_TEST(conditions have their documented meaning) {
  for (const auto* condition : {"n = 5",
                                "n <> 4",
                                "n != 4",
                                "4 < n",
                                "n <= 5",
                                "n >= 5",
                                "n > -1",
                                "n BETWEEN 5 AND 6 AND s = 'abc'",
                                "n NOT BETWEEN 1 AND 2",
                                "n IN [4, 5]",
                                "n in (5)",
                                "n NOT IN [4]",
                                "x IS MISSING",
                                "z IS NOT MISSING",
                                "z IS NULL",
                                "n IS NOT NULL",
                                "z = NULL",
                                "Begins_With(\"s\", 'ab')",
                                "contains(t, 'a')",
                                "attribute_type(l, 'L')",
                                "attribute_exists(n)",
                                "size(l) = 2",
                                "l[1].x = 'y'",
                                "l[1]['x'] = 'y'",
                                "\"from\" = true",
                                "(n) = (5)",
                                "t = <<'b', 'a'>>"}) {
    CAF_MESSAGE(condition);
    CAF_CHECK(matches(condition));
    CAF_CHECK(!matches("NOT (" + std::string{condition} + ")"));
  }
  CAF_CHECK(!matches("N = 5"));
}

CAF_TEST(negation binds before conjunction and that before disjunction) {
  CAF_CHECK(matches("n = 5 OR n = 1 AND n = 2"));
  CAF_CHECK(!matches("(n = 5 OR n = 1) AND n = 2"));
  CAF_CHECK(!matches("NOT n = 5 AND n = 1"));
  auto parsed = parse_statement(
    "SELECT * FROM tab WHERE (a = 1 AND (b = 2 AND c = 3)) AND d = 4", {});
  CAF_CHECK_EQUAL(parsed.where.value().operands.size(), 4u);
}

CAF_TEST(a select has columns and a source and an order) {
  auto parsed = parse_statement(
    "select n, l[1].x, l[0], absent /* all */ from \"a.b\".\"by-c\" -- note\n"
    "order by p, s desc;",
    {});
  CAF_CHECK_EQUAL(parsed.table, "a.b");
  CAF_CHECK_EQUAL(parsed.index, "by-c");
  CAF_CHECK(!parsed.order.at(0).is_descending);
  CAF_CHECK(parsed.order.at(1).is_descending);
  CAF_CHECK(select_columns(parsed, sample())
            == item_of("{'n': 5, 'x': 'y', 'l[0]': 1}"));
}

CAF_TEST(an update may repeat and mix its clauses) {
  CAF_CHECK(updated("{'a': 1, 'b': 2, 'c': 3}",
                    "SET a = a + b -1, d = 9 - (a + 1) REMOVE b, c SET e = -1")
            == item_of("{'a': 2, 'd': 7, 'e': -1}"));
  CAF_CHECK(updated("{'l': [1]}", "SET l = list_append([0], l) "
                                  "SET n = if_not_exists(n, 0) + 1")
            == item_of("{'l': [0, 1], 'n': 1}"));
  CAF_CHECK(updated("{'a': <<1>>, 'b': <<'x', 'y'>>}",
                    "SET a = set_add(a, <<2>>), b = SET_DELETE(b, <<'x'>>)")
            == item_of("{'a': <<1, 2>>, 'b': <<'y'>>}"));
}

CAF_TEST(malformed statements are refused with a reason) {
  const std::string where = "SELECT * FROM tab WHERE ";
  const std::pair<std::string, const char*> cases[] = {
    {" ", "Expected data manipulation"},
    {"DROP TABLE tab", "Expected data manipulation"},
    {"SELECT * tab", "Expected FROM"},
    {"SELECT * FROM tab LIMIT 1", "Unexpected token"},
    {"SELECT * FROM tab; SELECT * FROM tab", "Unexpected token"},
    {"SELECT * FROM t", "greater than or equal to 3"},
    {"SELECT * FROM \"a b\"", "regular expression"},
    {"SELECT * FROM " + repeated("t", 256), "less than or equal to 255"},
    {"SELECT * FROM tab.one.two", "at most 2 components"},
    {"SELECT a.x, b.x FROM tab", "Duplicate identifiers"},
    {"SELECT a, a.x FROM tab", "overlap"},
    {"SELECT * FROM tab /*", "Unterminated"},
    {where + "a = 'x", "Unterminated"},
    {where + "a = :x", "Unexpected term"},
    {where + "#a = 1", "Unexpected character"},
    {where + "order = 1", "Unexpected keyword"},
    {where + "\"\" = 1", "empty string"},
    {where + "a", "Expected a condition"},
    {where + "a = 1 AND b", "Expected a condition"},
    {where + "(a = 1) < true", "Expected a value"},
    {where + "a[-1] = 1", "List index"},
    {where + "a[0.5] = 1", "List index"},
    {where + "a + 1 = 2", "Unsupported operator"},
    {where + "a IN []", "at least one member"},
    {where + "a IN [1" + repeated(",1", 100) + "]", "too many operands"},
    {where + "a BETWEEN 2 AND 1", "upper bound"},
    {where + "begins_with(a)", "number of operands"},
    {where + "begins_with(a, 1)", "Incorrect operand type"},
    {where + "list_append(a, b) = 1", "Unrecognized function"},
    {"UPDATE tab WHERE a = 1", "Expected SET or REMOVE"},
    {"UPDATE tab.idx SET a = 1", "not supported on an index"},
    {"UPDATE tab SET a = 1 REMOVE a.b", "overlap"},
    {"UPDATE tab SET a = a + 'x'", "Incorrect operand type"},
    {"UPDATE tab SET a = size(a)", "Unrecognized function"},
    {"UPDATE tab SET a = set_add(b, <<1>>)", "first argument"},
    {"UPDATE tab SET a = set_add(a, 1)", "second argument"},
    {"DELETE FROM tab RETURNING ALL NEW *", "Only RETURNING ALL OLD"},
  };
  for (const auto& [text, reason] : cases)
    CAF_CHECK(refuses(text, reason));
}

CAF_TEST(nesting is bounded in every form) {
  const std::string where = "SELECT * FROM tab WHERE ";
  for (const auto* opening : {"(", "NOT ", "[", "-+", "<<", "size("})
    CAF_CHECK(refuses(where + repeated(opening, 1500), "Nesting"));
  CAF_CHECK(refuses(where + "a" + repeated(".a", 32) + " = 1", "Nesting"));
  CAF_CHECK(
    refuses(where + "a = " + repeated("[", 40) + repeated("]", 40), "Nesting"));
  CAF_CHECK(refuses("UPDATE tab SET a = " + repeated("(", 1500), "Nesting"));
  CAF_CHECK(refuses("UPDATE tab SET a = 1" + repeated("+1", 1500),
                    "too many operators"));
}

CAF_TEST(the deepest condition can travel to a leader) {
  auto levels = max_term_nesting - 2;
  auto parsed = parse_statement("SELECT * FROM tab WHERE "
                                  + repeated("a=1 OR a=2 AND (", levels)
                                  + "a IS NOT NULL" + repeated(")", levels),
                                {});
  std::string bytes;
  byte_writer out{bytes};
  write_expression(out, parsed.where.value());
  byte_reader in{bytes};
  CAF_CHECK(!holds(read_expression(in), {}));
}

} // namespace partiql_parser_test
