// The grammar of expressions, their limits, and the texts and order of errors.

#define CAF_SUITE dynamodb.expression_parser

#include "covey/core/dynamodb/expressions/expression_parser.hpp"
#include "covey/core/dynamodb/expressions/reserved_words.hpp"
#include "covey/tests/core/dynamodb/expression_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace expression_parser_test {

using namespace covey::core;
using namespace covey::core::dynamodb;
using namespace covey::test;

namespace {

/// Without "Invalid ...Expression: ".
template <class F>
std::string reason(const std::string& parameter, F f) {
  auto text = error_text(f);
  auto prefix = "Invalid " + parameter + ": ";
  CAF_CHECK(text.empty() || text.rfind(prefix, 0) == 0);
  return text.substr(std::min(prefix.size(), text.size()));
}

expression filter(const std::string& text) {
  return sample_parser().parse_condition(text, "FilterExpression");
}

std::string filter_error(const std::string& text) {
  return reason("FilterExpression", [&text] {
    filter(text);
  });
}

std::string update_error(const std::string& text) {
  return reason("UpdateExpression", [&text] {
    sample_parser().parse_update(text);
  });
}

std::string projection_error(const std::string& text) {
  return reason("ProjectionExpression", [&text] {
    sample_parser().parse_projection(text);
  });
}

/// Of a request with these members and a filter.
std::string request_error(const std::string& members,
                          const std::string& text = "attribute_exists(x)") {
  quoted_json request{"{'FilterExpression': '', " + members + '}'};
  return error_text([&request, &text] {
    expression_parser parser{request.root};
    parser.parse_condition(text, "FilterExpression");
    parser.finish();
  });
}

std::string encoded(const expression& x) {
  std::string result;
  byte_writer out{result};
  write_expression(out, x);
  return result;
}

bool mean_the_same(const std::string& x, const std::string& y) {
  return encoded(filter(x)) == encoded(filter(y));
}

bool mentions(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

std::string syntax(const std::string& token, const std::string& near) {
  return "Syntax error; token: \"" + token + "\", near: \"" + near + '"';
}

std::string wrong_type(const std::string& name, const std::string& type) {
  return "Incorrect operand type for operator or function; operator or "
         "function: "
         + name + ", operand type: " + type;
}

const std::string redundant = "The expression has redundant parentheses;";
const std::string too_many
  = "The expression contains too many operators; operator count: 301";
const std::string too_large
  = "Invalid FilterExpression: Expression size has exceeded the maximum "
    "allowed size;";

} // namespace

CAF_TEST(negation binds tighter than conjunction and that than disjunction) {
  CAF_CHECK(mean_the_same("x=:1 or not y=:1 And z=:1",
                          "(x = :1) OR ((NOT (y = :1)) AND (z = :1))"));
  CAF_CHECK(mean_the_same("x BETWEEN :1 AND :2 AND y = :1",
                          "(x BETWEEN :1 AND :2) AND y = :1"));
  CAF_CHECK(!mean_the_same("NOT NOT x = :1", "NOT x = :1"));
}

CAF_TEST(nested conjunctions are flattened) {
  auto x = filter("(p = :1 AND q = :1) AND (r = :1 AND (s = :1 OR t = :1))");
  CAF_CHECK_EQUAL(x.operands.size(), 4u);
}

CAF_TEST(operands can have parentheses and paths can have spaces) {
  CAF_CHECK(mean_the_same("((size((x))) = (:1))", "size(x) = :1"));
  CAF_CHECK(mean_the_same("x [ 0 ]\t.\n#w IN ((:1))", "x[0].word IN (:1)"));
  CAF_CHECK_EQUAL(update_error("set x = ((y) + (:1)), z = (y) - :1"), "");
  CAF_CHECK_EQUAL(filter("#dotted = :1").operands[0].path.size(), 1u);
}

CAF_TEST(a syntax error shows its token between the neighbours) {
  CAF_CHECK_EQUAL(filter_error("x <  > :1 AND y"), syntax(">", "<  > :1"));
  CAF_CHECK_EQUAL(filter_error("x IN (:1"), syntax("<EOF>", ":1"));
  CAF_CHECK_EQUAL(filter_error("(x)"), syntax("<EOF>", ")"));
  CAF_CHECK_EQUAL(filter_error("(x OR y = :1)"), syntax("OR", "x OR y"));
  CAF_CHECK_EQUAL(filter_error("(x = :1) = :1"), syntax("=", ") = :1"));
  CAF_CHECK_EQUAL(filter_error("größe = :1"), syntax("ö", "größ"));
  CAF_CHECK_EQUAL(filter_error("x[007] = :1"), syntax("0", "007"));
  CAF_CHECK_EQUAL(filter_error(" "), syntax("<EOF>", " "));
  CAF_CHECK_EQUAL(update_error("MAKE x y"), syntax("MAKE", "MAKE x"));
  CAF_CHECK_EQUAL(update_error("SET x = y - z - :1"), syntax("-", "z - :1"));
  CAF_CHECK_EQUAL(update_error("ADD x y"), syntax("y", "x y"));
  CAF_CHECK_EQUAL(projection_error("x, _y"), syntax("_", ", _y"));
  CAF_CHECK_EQUAL(projection_error("size(x)"), syntax("(", "size(x"));
  CAF_CHECK_EQUAL(projection_error(""), "The expression can not be empty;");
}

CAF_TEST(double parentheses are refused) {
  CAF_CHECK_EQUAL(filter_error("y = :1 AND ((x = :1))"), redundant);
  CAF_CHECK_EQUAL(filter_error("x = ((:1))"), redundant);
  CAF_CHECK_EQUAL(update_error("SET x = ((y + :1))"), redundant);
}

CAF_TEST(a reserved word is refused in any case and at any step) {
  CAF_CHECK(is_reserved_word("abort") && is_reserved_word("ZONE"));
  CAF_CHECK(!is_reserved_word("zones") && !is_reserved_word(""));
  CAF_CHECK_EQUAL(projection_error("x[1].Year"),
                  "Attribute name is a reserved keyword; reserved keyword: "
                  "Year");
}

CAF_TEST(a function is refused outside its place) {
  CAF_CHECK_EQUAL(filter_error("Contains(x, :a)"),
                  "Invalid function name; function: Contains");
  for (const auto* text : {"NOT size(x)", "contains(x, :a) = :yes"})
    CAF_CHECK(mentions(filter_error(text), "not allowed to be used this way"));
  CAF_CHECK(mentions(filter_error("if_not_exists(x, :1) = :1"),
                     "not allowed in a condition expression"));
  CAF_CHECK(mentions(update_error("SET x = size(y)"),
                     "not allowed in an update expression"));
  CAF_CHECK(mentions(update_error("SET x = list_append(x, list_append(y, :l))"),
                     "this way in an expression; function: list_append"));
}

CAF_TEST(operands are checked as far as they are known) {
  CAF_CHECK_EQUAL(filter_error("x >= :l"), wrong_type(">=", "L"));
  CAF_CHECK_EQUAL(filter_error("size(:yes) = :1"), wrong_type("size", "BOOL"));
  CAF_CHECK_EQUAL(filter_error("begins_with(x, size(y))"),
                  wrong_type("begins_with", "N"));
  CAF_CHECK_EQUAL(update_error("SET x = x - :a"), wrong_type("-", "S"));
  CAF_CHECK_EQUAL(update_error("SET x = list_append(x, :ns)"),
                  wrong_type("list_append", "NS"));
  CAF_CHECK(mentions(update_error("ADD x :l"), "ADD, operand type: LIST"));
  CAF_CHECK(mentions(update_error("DELETE x :1"), "operand type: NUMBER"));
  CAF_CHECK(mentions(filter_error("contains(x)"), "number of operands: 1"));
  CAF_CHECK(mentions(filter_error("attribute_type(x, :a)"), "found; type: a,"));
  CAF_CHECK(mentions(filter_error("attribute_type(x, y)"), "operand type: {"));
  CAF_CHECK(mentions(filter_error("attribute_exists(:1)"), "a document path"));
  CAF_CHECK(mentions(filter_error("#w[2] IN (:1, word[2])"),
                     "operator: IN, first operand: [word, [2]]"));
  CAF_CHECK_EQUAL(update_error("SET x = x + x"), "");
}

CAF_TEST(the bounds of a range have one type and are in order) {
  CAF_CHECK_EQUAL(filter_error("x BETWEEN :2 AND :2"), "");
  CAF_CHECK_EQUAL(filter_error("x BETWEEN :10 AND :2"),
                  "The BETWEEN operator requires upper bound to be greater "
                  "than or equal to lower bound; lower bound operand: "
                  "AttributeValue: {N:10}, upper bound operand: "
                  "AttributeValue: {N:2}");
  CAF_CHECK(mentions(filter_error("x BETWEEN :a AND :b"), "same data type"));
}

CAF_TEST(paths that overlap or conflict are named in their order) {
  CAF_CHECK_EQUAL(update_error("SET x[1].y = :1, z = :1 REMOVE x[1]"),
                  "Two document paths overlap with each other; must remove or "
                  "rewrite one of these paths; path one: [x, [1], y], path "
                  "two: [x, [1]]");
  CAF_CHECK(mentions(projection_error("x[0], y, x.z"), "paths conflict"));
  CAF_CHECK(mentions(projection_error("x[0], x.z, #w, word"), "paths overlap"));
  CAF_CHECK_EQUAL(projection_error("x[0], x[1].y, x[1].z, xx"), "");
}

CAF_TEST(errors are reported in the order of DynamoDB) {
  std::vector<std::pair<std::string, std::string>> faults{
    {" DELETE p :1", "operator: DELETE"},
    {" REMOVE x", "paths overlap"},
    {" ADD q :none", "not defined; attribute value: :none"},
    {" SET r = :1", "The \"SET\" section can only be used once"},
    {", zone = :1", "reserved keyword"},
    {",", "Syntax error"}};
  std::string text = "SET x = :a + :1";
  CAF_CHECK_EQUAL(update_error(text), wrong_type("+", "S"));
  for (const auto& [fault, error] : faults)
    CAF_CHECK(mentions(update_error(text += fault), error));
}

CAF_TEST(each limit allows its maximum and no more) {
  CAF_CHECK_EQUAL(projection_error(std::string(4096, 'x')), "");
  CAF_CHECK(mentions(projection_error(std::string(4097, 'x')), "size: 4097"));
  CAF_CHECK_EQUAL(filter_error("NOT " + repeated(150, "x=:1", " OR ")), "");
  CAF_CHECK_EQUAL(filter_error(repeated(151, "x=:1", " OR ")), too_many);
  CAF_CHECK_EQUAL(update_error("SET " + repeated(300, "x@=y+:1", ",")), "");
  CAF_CHECK_EQUAL(update_error("SET " + repeated(301, "x@=y+:1", ",")),
                  too_many);
  CAF_CHECK_EQUAL(filter_error("x IN (" + repeated(100, ":1", ",") + ')'), "");
  CAF_CHECK(mentions(filter_error("x IN (" + repeated(101, ":1", ",") + ')'),
                     "too many operands; number of operands: 101"));
  CAF_CHECK_EQUAL(projection_error(repeated(32, "x", ".")), "");
  CAF_CHECK(mentions(projection_error(repeated(33, "x", ".")), "levels: 33"));
  CAF_CHECK_EQUAL(projection_error("x[2147483647]"), "");
  CAF_CHECK(mentions(projection_error("x[2147483648]"), "allowable range"));
}

CAF_TEST(nesting is bounded and the deepest valid condition travels) {
  CAF_CHECK_EQUAL(filter_error(std::string(4096, '(')), redundant);
  CAF_CHECK_EQUAL(filter_error(repeated(1024, "NOT ")), too_many);
  CAF_CHECK_EQUAL(update_error("SET x=" + repeated(2000, "f(")), too_many);
  auto bytes = encoded(
    filter(repeated(299, "(NOT ") + "(x IN ((:1)))" + repeated(299, ")")));
  byte_reader in{bytes};
  CAF_CHECK(encoded(read_expression(in)) == bytes);
}

CAF_TEST(placeholders must be well formed and defined and used) {
  const std::string names = "'ExpressionAttributeNames': ";
  const std::string values = "'ExpressionAttributeValues': ";
  CAF_CHECK_EQUAL(request_error(names + "{}"),
                  "ExpressionAttributeNames must not be empty");
  CAF_CHECK_EQUAL(request_error(names + "{' #x': 'x'}"),
                  "ExpressionAttributeNames contains invalid key: Syntax "
                  "error; key: \" #x\"");
  CAF_CHECK(mentions(request_error(names + "{'#x': ''}"),
                     "Empty attribute name for key #x"));
  CAF_CHECK(
    mentions(request_error(names + "{'#" + std::string(255, 'x') + "': 'x'}"),
             "size of key: 256"));
  CAF_CHECK(mentions(request_error(values + "{':x': {'SS': []}}"),
                     "may not be empty for key :x"));
  CAF_CHECK_EQUAL(request_error(names + "{'#x': 'x', '#y': 'y', '#z': 'z'}",
                                "attribute_exists(#y)"),
                  "Value provided in ExpressionAttributeNames unused in "
                  "expressions: keys: {#x, #z}");
  CAF_CHECK(mentions(request_error(values + "{':x': {'S': ''}}"), "{:x}"));
  CAF_CHECK(mentions(filter_error("#none = :none"), "attribute name: #none"));
}

CAF_TEST(values without an expression name the parameters of the operation) {
  auto error = [](const std::string& member, bool is_update) {
    quoted_json request{"{'ExpressionAttributeValues': {}, '" + member
                        + "': {}}"};
    auto text = error_text([&request, is_update] {
      expression_parser{request.root, is_update};
    });
    return text.substr(text.find(": ") + 2);
  };
  CAF_CHECK_EQUAL(error("Key", false), "ConditionExpression is null");
  CAF_CHECK_EQUAL(error("Key", true),
                  "UpdateExpression and ConditionExpression are null");
  CAF_CHECK_EQUAL(error("ProjectionExpression", false),
                  "FilterExpression is null");
}

CAF_TEST(a large placeholder cannot be copied many times) {
  auto uses = [](const std::string& value, size_t n) {
    return request_error("'ExpressionAttributeValues': {':v': " + value + '}',
                         "x IN (" + repeated(n, ":v", ",") + ')');
  };
  auto text = "{'S': '" + std::string(400'000, 'x') + "'}";
  CAF_CHECK_EQUAL(uses(text, 5), "");
  CAF_CHECK_EQUAL(uses(text, 6), too_large);
  auto tiny_values = "{'L': [" + repeated(10'000, "{'S': ''}", ",") + "]}";
  CAF_CHECK_EQUAL(uses(tiny_values, 3), "");
  CAF_CHECK_EQUAL(uses(tiny_values, 10), too_large);
  CAF_CHECK_EQUAL(request_error("'ExpressionAttributeNames': {'#n': '"
                                  + std::string(60'000, 'x') + "'}",
                                "x IN (" + repeated(100, "#n", ",") + ')'),
                  too_large);
  CAF_CHECK_EQUAL(request_error("'ExpressionAttributeValues': {"
                                + repeated(6, "':@': " + text, ",") + '}'),
                  "ExpressionAttributeValues exceeds max size");
}

CAF_TEST(an update survives its encoding and truncated bytes are refused) {
  auto encode = [](const update_expression& x) {
    std::string result;
    byte_writer out{result};
    write_update(out, x);
    return result;
  };
  auto update = sample_parser().parse_update(
    "SET x[0].y = if_not_exists(z, :1) + :2 REMOVE p ADD q :ns DELETE r :ss");
  update.back().is_legacy = true;
  auto bytes = encode(update);
  byte_reader in{bytes};
  CAF_CHECK(encode(read_update(in)) == bytes && in.done());
  for (size_t n = 0; n < bytes.size(); ++n) {
    byte_reader part{std::string_view{bytes}.substr(0, n)};
    CAF_CHECK(!error_text([&part] {
                 read_update(part);
               }).empty());
  }
}

CAF_TEST(an encoding with missing operands or excessive depth is refused) {
  auto is_refused = [](const expression& x) {
    auto bytes = encoded(x);
    byte_reader in{bytes};
    return !error_text([&in] {
              read_expression(in);
            }).empty();
  };
  CAF_CHECK(is_refused({expression::kind::between}));
  CAF_CHECK(is_refused({expression::kind::path}));
  expression x;
  for (size_t i = 0; i < max_expression_depth; ++i) {
    expression outer{expression::kind::negation};
    outer.operands.push_back(std::move(x));
    x = std::move(outer);
  }
  CAF_CHECK(is_refused(x));
  CAF_CHECK(!is_refused(x.operands[0]));
}

} // namespace expression_parser_test
