// The parameters that DynamoDB had before expressions.

#define CAF_SUITE dynamodb.legacy_parameters

#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/expressions/legacy_parameters.hpp"
#include "covey/tests/core/dynamodb/expression_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace legacy_parameters_test {

using namespace covey::core::dynamodb;
using namespace covey::test;

namespace {

const std::string one = "{'N': '1'}";
const std::string two = "{'N': '2'}";

item sample() {
  return item_from("{'n': {'N': '2'}, 's': {'S': 'pear'}, 'l': {'L': []},"
                   " 'ns': {'NS': ['1', '2']}}");
}

std::string entry(const std::string& name, const std::string& op,
                  const std::string& values = {}) {
  return "'" + name + "': {'ComparisonOperator': '" + op
         + "', 'AttributeValueList': [" + values + "]}";
}

/// "true", "false", "absent" or the error.
std::string outcome(const std::string& parameter, const std::string& entries,
                    const std::string& more = {}) {
  quoted_json request{"{'" + parameter + "': {" + entries + '}' + more + '}'};
  std::string result;
  auto error = error_text([&parameter, &request, &result] {
    auto x = parameter == "Expected"
               ? parse_expected(request.root)
               : parse_comparisons(request.root, parameter);
    result = !x ? "absent" : holds(*x, sample()) ? "true" : "false";
  });
  return result + error;
}

/// The attribute `name` after the update, or the error.
std::string updated(const std::string& name, const std::string& members) {
  quoted_json request{"{'AttributeUpdates': {'" + name + "': {" + members
                      + "}}}"};
  std::string result;
  auto error = error_text([&name, &request, &result] {
    auto next
      = apply_update(parse_attribute_updates(request.root).value(), sample());
    result = quoted_text(project(next, {{path_step{name}}}));
  });
  return result + error;
}

bool mentions(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

} // namespace

CAF_TEST(an absent parameter compiles to nothing) {
  quoted_json request{"{}"};
  CAF_CHECK(!parse_expected(request.root));
  CAF_CHECK(!parse_comparisons(request.root, "KeyConditions"));
  CAF_CHECK(!parse_attribute_updates(request.root));
  CAF_CHECK(!parse_attributes_to_get(request.root));
  CAF_CHECK_EQUAL(outcome("ScanFilter", ""), "absent");
}

CAF_TEST(every operator means the same in filters and expectations) {
  std::vector<std::pair<std::string, std::string>> true_and_false{
    {entry("l", "EQ", "{'L': []}"), entry("n", "EQ", one)},
    {entry("gone", "NE", one), entry("n", "NE", two)},
    {entry("n", "LE", two), entry("n", "LT", two)},
    {entry("n", "GE", two), entry("n", "GT", two)},
    {entry("n", "GT", one), entry("n", "LE", one)},
    {entry("n", "BETWEEN", one + ',' + two),
     entry("n", "BETWEEN", one + ',' + one)},
    {entry("n", "IN", one + ',' + two), entry("n", "IN", one)},
    {entry("gone", "NULL"), entry("n", "NULL")},
    {entry("n", "NOT_NULL"), entry("gone", "NOT_NULL")},
    {entry("s", "BEGINS_WITH", "{'S': 'p'}"),
     entry("s", "BEGINS_WITH", "{'S': 'e'}")},
    {entry("ns", "CONTAINS", one), entry("ns", "NOT_CONTAINS", one)},
    {entry("l", "NOT_CONTAINS", one), entry("gone", "NOT_CONTAINS", one)}};
  for (const auto* parameter : {"Expected", "QueryFilter", "ScanFilter"}) {
    for (const auto& [yes, no] : true_and_false) {
      CAF_CHECK_EQUAL(outcome(parameter, yes), "true");
      CAF_CHECK_EQUAL(outcome(parameter, no), "false");
    }
  }
}

CAF_TEST(the conditional operator joins two or more conditions) {
  auto both = entry("n", "NULL") + ',' + entry("s", "NOT_NULL");
  const std::string any = ", 'ConditionalOperator': 'OR'";
  CAF_CHECK_EQUAL(outcome("Expected", both), "false");
  CAF_CHECK_EQUAL(outcome("Expected", both, any), "true");
  CAF_CHECK(mentions(outcome("ScanFilter", entry("n", "NULL"), any),
                     "two or more elements"));
  CAF_CHECK(mentions(outcome("ScanFilter", "", any), "without Filter"));
  CAF_CHECK(mentions(outcome("Expected", both, ", 'ConditionalOperator': 'or'"),
                     "enum value set: [OR, AND]"));
  CAF_CHECK_EQUAL(outcome("KeyConditions",
                          entry("n", "EQ", two) + ',' + entry("s", "EQ", two),
                          any),
                  "false");
}

CAF_TEST(an expectation has a value or an absence or an operator) {
  auto expected = [](const std::string& members) {
    return outcome("Expected", "'n': {" + members + '}');
  };
  const auto value = "'Value': " + two;
  CAF_CHECK_EQUAL(expected(value), "true");
  CAF_CHECK_EQUAL(expected("'Exists': true, 'Value': " + one), "false");
  CAF_CHECK_EQUAL(expected("'Exists': false"), "false");
  CAF_CHECK_EQUAL(expected("'ComparisonOperator': 'GT', " + value), "false");
  CAF_CHECK_EQUAL(expected("'ComparisonOperator': 'NOT_NULL'"), "true");
  CAF_CHECK_EQUAL(expected(""),
                  "One or more parameter values were invalid: Value must be "
                  "provided when Exists is null for Attribute: n");
  std::vector<std::pair<std::string, std::string>> faults{
    {"'Exists': true", "when Exists is true"},
    {"'Exists': false, " + value, "when Exists is false"},
    {"'AttributeValueList': []", "only be used with a ComparisonOperator"},
    {"'AttributeValueList': [], " + value, "Value and AttributeValueList"},
    {"'ComparisonOperator': 'NULL', 'Exists': true", "Exists and Comparison"},
    {"'ComparisonOperator': 'LT'", "must be used with ComparisonOperator: LT"}};
  for (const auto& [members, error] : faults)
    CAF_CHECK(mentions(expected(members), error));
}

CAF_TEST(the values of a comparison must suit its operator) {
  std::vector<std::pair<std::string, std::string>> faults{
    {"'n': {}", "null at 'scanFilter.n.member.comparisonOperator'"},
    {entry("n", "LIKE", one), "enum value set: [IN, NULL,"},
    {entry("n", "NULL", one), "argument(s) for the NULL ComparisonOperator"},
    {entry("n", "IN"), "argument(s) for the IN ComparisonOperator"},
    {entry("n", "IN", one + ", {'S': ''}"), "must be of same type"},
    {entry("n", "BEGINS_WITH", one), "BEGINS_WITH is not valid for N"},
    {entry("n", "BETWEEN", two + ',' + one), "lower bound is greater"},
    {entry("", "NULL"), "Empty attribute name"},
    {entry("n", "IN", repeated(2049, one, ",")), "exceeds max size"},
    {repeated(2049, entry("n@", "NULL"), ","), "exceeds max size"}};
  for (const auto& [entries, error] : faults)
    CAF_CHECK(mentions(outcome("ScanFilter", entries), error));
}

CAF_TEST(key conditions are at least one and suit an index) {
  CAF_CHECK_EQUAL(outcome("KeyConditions", ""),
                  "Conditions can be of length 1 or 2 only");
  CAF_CHECK_EQUAL(
    outcome("KeyConditions", entry("n", "NE", one)),
    "Attempted conditional constraint is not an indexable operation");
}

CAF_TEST(attribute updates put and add and delete) {
  const std::string add = "'Action': 'ADD', 'Value': ";
  const std::string remove = "'Action': 'DELETE', 'Value': ";
  CAF_CHECK_EQUAL(updated("a.b", "'Value': " + one), "{'a.b':{'N':'1'}}");
  CAF_CHECK_EQUAL(updated("n", add + one), "{'n':{'N':'3'}}");
  CAF_CHECK_EQUAL(updated("l", add + "{'L': [" + one + "]}"),
                  "{'l':{'L':[{'N':'1'}]}}");
  CAF_CHECK_EQUAL(updated("ns", remove + "{'NS': ['1']}"),
                  "{'ns':{'NS':['2']}}");
  CAF_CHECK_EQUAL(updated("n", "'Action': 'DELETE'"), "{}");
  CAF_CHECK_EQUAL(updated("s", add + one),
                  "Type mismatch for attribute to update");
  CAF_CHECK(mentions(updated("n", ""), "Only DELETE action is allowed"));
  CAF_CHECK(mentions(updated("n", remove + one), "supported for the type N"));
  CAF_CHECK(mentions(updated("s", add + "{'S': 'x'}"), "for the type S"));
  CAF_CHECK(mentions(updated("n", "'Action': 'SET'"), "[ADD, PUT, DELETE]"));
}

CAF_TEST(of two updates with one name the last counts) {
  CAF_CHECK_EQUAL(updated("n", "'Action': 'DELETE'}, 'n': {'Value': " + one),
                  "{'n':{'N':'1'}}");
}

CAF_TEST(attributes to get are distinct names) {
  auto error = [](const std::string& names) {
    quoted_json request{"{'AttributesToGet': [" + names + "]}"};
    return error_text([&request] {
      parse_attributes_to_get(request.root);
    });
  };
  CAF_CHECK_EQUAL(error("'x', 'x.y'"), "");
  CAF_CHECK(mentions(error("'x', 'y', 'x'"), "in attribute name: x"));
  CAF_CHECK(mentions(error(""), "length greater than or equal to 1"));
}

CAF_TEST(a request cannot mix the two styles except for key conditions) {
  auto error = [](const std::string& members) {
    quoted_json request{'{' + members + '}'};
    return error_text([&request] {
      check_parameter_style(request.root);
    });
  };
  CAF_CHECK_EQUAL(error("'KeyConditions': {}, 'FilterExpression': ''"), "");
  CAF_CHECK_EQUAL(
    error(
      "'KeyConditions': {}, 'QueryFilter': {}, 'KeyConditionExpression': ''"),
    "Can not use both expression and non-expression parameters in the same "
    "request: Non-expression parameters: {QueryFilter, KeyConditions} "
    "Expression parameters: {KeyConditionExpression}");
}

} // namespace legacy_parameters_test
