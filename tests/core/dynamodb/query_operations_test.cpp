// Query and Scan, of tables and of indexes.

#define CAF_SUITE dynamodb.query_operations

#include "covey/tests/core/dynamodb/item_fixture.hpp"

#include <algorithm>

namespace query_operations_test {

using namespace covey::core::test;

namespace {

struct fixture : item_fixture {
  /// The partition x has the items 1 to 6. Their `l` sorts in reverse.
  fixture() {
    for (int s = 1; s <= 6; ++s)
      put("indexed", {{"p", "x"},
                      {"s", s},
                      {"l", std::to_string(7 - s)},
                      {"g", "x"},
                      {"a", "x"},
                      {"b", "x"},
                      {"c", s <= 3 ? "x" : "y"},
                      {"d", std::to_string(s)},
                      {"kept", s % 2},
                      {"extra", s}});
    put("indexed", {{"p", "y"}, {"s", 7}});
  }

  /// The placeholders :x, :e (empty), :t ("2"), :0, :2 and :4 are defined if
  /// the request uses them.
  static json query(const std::string& condition,
                    const json& more = json::object()) {
    auto result = with(
      {{"TableName", "indexed"}, {"KeyConditionExpression", condition}}, more);
    auto text = condition + more.value("FilterExpression", "");
    auto values = typed(
      {{":x", "x"}, {":e", ""}, {":t", "2"}, {":0", 0}, {":2", 2}, {":4", 4}});
    for (const auto& x : values.items())
      if (text.find(x.key()) != std::string::npos)
        result["ExpressionAttributeValues"][x.key()] = x.value();
    return result;
  }

  /// The `s` of the items of all pages.
  std::string sort_keys(const std::string& operation, json request) {
    std::string result;
    for (int pages = 0; pages < 20; ++pages) {
      auto page = ok(operation, request);
      for (const auto& x : page["Items"])
        result += x["s"]["N"].get<std::string>();
      if (!page.contains("LastEvaluatedKey"))
        return result;
      request["ExclusiveStartKey"] = page["LastEvaluatedKey"];
    }
    CAF_FAIL("the pages do not end");
  }

  std::string found(const std::string& condition,
                    const json& more = json::object()) {
    return sort_keys("Query", query(condition, more));
  }

  const json local{{"IndexName", "by_l"}};
  const json global{{"IndexName", "by_g"}};
  const json wide{{"IndexName", "wide"}};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(query_operations_tests, fixture)

CAF_TEST(a key condition selects a range of one partition) {
  CAF_CHECK_EQUAL(found("p = :x"), "123456");
  CAF_CHECK_EQUAL(found("s = :2 AND p = :x"), "2");
  CAF_CHECK_EQUAL(found("p = :x AND s <= :2"), "12");
  CAF_CHECK_EQUAL(found(":x = p AND :4 < s"), "56");
  CAF_CHECK_EQUAL(found("p = :x AND s BETWEEN :2 AND :4"), "234");
  CAF_CHECK_EQUAL(found("p = :x AND begins_with(l, :t)", local), "5");
  CAF_CHECK_EQUAL(sort_keys("Query", R"({
    "TableName": "indexed",
    "KeyConditions": {
      "p": {"ComparisonOperator": "EQ", "AttributeValueList": [{"S": "x"}]},
      "s": {"ComparisonOperator": "GE", "AttributeValueList": [{"N": "3"}]}},
    "QueryFilter": {
      "kept": {"ComparisonOperator": "EQ", "AttributeValueList": [{"N": "1"}]}}
    })"_json),
                  "35");
}

CAF_TEST(a condition that is not a range is refused) {
  for (auto [condition, text] : {
         std::pair{"s = :2", "missed key schema element: p"},
         {"p = :x AND extra = :2", "missed key schema element: s"},
         {"p > :x", "Query key condition not supported"},
         {"p = :x OR s = :2", "used in KeyConditionExpression: OR"},
         {"p = :x AND s > :2 AND s < :4", "one condition per key"},
         {"p = :x AND s = :2 AND extra = :2", "length 1 or 2 only"},
         {"p = :2", "does not match schema type"},
         {"p = :e", "empty string value"},
         {"p = s AND s = :2", "Multiple attribute names"},
         {"p.q = :x", "nested attributes"},
         {"size(p) = :2", "nested operations"},
         {"begins_with(:x, p)", "as its first operand"},
       })
    CAF_CHECK(refuses("Query", query(condition), text));
}

CAF_TEST(a key of several attributes is matched from the left) {
  std::string partition = "b = :x AND a = :x";
  CAF_CHECK_EQUAL(found(partition, wide), "123456");
  CAF_CHECK_EQUAL(found(partition + " AND c > :x", wide), "456");
  CAF_CHECK_EQUAL(
    found(partition + " AND d >= :t AND c = :x", with(wide, {{"Limit", 1}})),
    "23");
  CAF_CHECK(refuses("Query", query("a = :x", wide), "schema element: b"));
  CAF_CHECK(refuses("Query", query(partition + " AND d = :t", wide),
                    "schema element: c"));
  CAF_CHECK(refuses("Query", query(partition + " AND c > :x AND d = :t", wide),
                    "not supported"));
}

CAF_TEST(pages continue in both directions) {
  json backwards{{"Limit", 2}, {"ScanIndexForward", false}};
  CAF_CHECK_EQUAL(found("p = :x", {{"Limit", 4}}), "123456");
  CAF_CHECK_EQUAL(found("p = :x", backwards), "654321");
  CAF_CHECK_EQUAL(found("p = :x", with(local, backwards)), "123456");
  CAF_CHECK_EQUAL(found("g = :x", with(global, backwards)).size(), 6u);
  json table_key{{"ExclusiveStartKey", typed({{"p", "x"}, {"s", 1}})}};
  CAF_CHECK(refuses("Query", query("p = :x", with(local, table_key)),
                    "starting key is invalid"));
}

CAF_TEST(the limit counts before the filter) {
  auto page = ok("Query", query("p = :x", {{"FilterExpression", "kept = :0"},
                                           {"Select", "COUNT"},
                                           {"Limit", 3}}));
  CAF_CHECK(page == R"({"Count": 1, "ScannedCount": 3,
    "LastEvaluatedKey": {"p": {"S": "x"}, "s": {"N": "3"}}})"_json);
  CAF_CHECK(refuses("Query", query("p = :x", {{"FilterExpression", "s = :2"}}),
                    "Primary key attribute: s"));
}

CAF_TEST(only a local index fetches the attributes that it lacks) {
  json everything{{"Select", "ALL_ATTRIBUTES"}};
  json extra{{"ProjectionExpression", "extra"}};
  auto first = [this](const char* condition, const json& more) {
    return ok("Query", query(condition, more))["Items"][0];
  };
  CAF_CHECK_EQUAL(first("p = :x", local).size(), 3u);
  CAF_CHECK_EQUAL(first("p = :x", with(local, everything)).size(), 10u);
  CAF_CHECK(first("p = :x", with(local, extra)) == typed({{"extra", 6}}));
  CAF_CHECK_EQUAL(first("g = :x", global).size(), 4u);
  auto refuses_global = [this](const json& more, std::string_view text) {
    return refuses("Query", query("g = :x", with(global, more)), text);
  };
  CAF_CHECK(refuses_global(everything, "projection type is not ALL"));
  CAF_CHECK(refuses_global(extra, "does not project [extra]"));
  CAF_CHECK(refuses_global({{"FilterExpression", "extra = :2"}},
                           "filter attributes: [extra]"));
  CAF_CHECK(refuses_global({{"ConsistentRead", true}}, "Consistent reads"));
}

CAF_TEST(select must agree with the other parameters) {
  auto refuses_scan = [this](const json& more, std::string_view text) {
    return refuses("Scan", with({{"TableName", "indexed"}}, more), text);
  };
  CAF_CHECK(refuses_scan({{"Select", "SPECIFIC_ATTRIBUTES"}}, "Must specify"));
  CAF_CHECK(refuses_scan({{"Select", "COUNT"}, {"ProjectionExpression", "p"}},
                         "only the Count"));
  CAF_CHECK(
    refuses_scan({{"Select", "ALL_PROJECTED_ATTRIBUTES"}}, "an IndexName"));
}

CAF_TEST(the segments of a scan have each item once) {
  json scan{{"TableName", "indexed"}, {"Limit", 2}, {"TotalSegments", 3}};
  std::string all;
  for (int i = 0; i < 3; ++i)
    all += sort_keys("Scan", with(scan, {{"Segment", i}}));
  std::sort(all.begin(), all.end());
  CAF_CHECK_EQUAL(all, "1234567");
  CAF_CHECK(refuses("Scan", scan, "Segment parameter is required"));
  CAF_CHECK(refuses("Scan", with(scan, {{"Segment", 3}}), "zero-based"));
}

CAF_TEST(a read of an index is charged to the index) {
  auto page = ok("Scan", with(global, {{"TableName", "indexed"},
                                       {"ReturnConsumedCapacity", "INDEXES"}}));
  CAF_CHECK(page["Count"] == 6);
  CAF_CHECK(page["ConsumedCapacity"] == R"({
    "TableName": "indexed", "CapacityUnits": 0.5, "Table": {"CapacityUnits": 0},
    "GlobalSecondaryIndexes": {"by_g": {"CapacityUnits": 0.5}}})"_json);
}

CAF_TEST(legacy key conditions may name every attribute of an index key) {
  put("indexed",
      {{"p", "z"}, {"s", 1}, {"a", "v"}, {"b", "v"}, {"c", "v"}, {"d", "v"}});
  json request{{"TableName", "indexed"}, {"IndexName", "wide"}};
  for (const auto* name : {"a", "b", "c"})
    request["KeyConditions"][name] = R"({"ComparisonOperator": "EQ",
      "AttributeValueList": [{"S": "v"}]})"_json;
  CAF_CHECK(ok("Query", request)["Count"] == 1);
  request.erase("IndexName");
  CAF_CHECK(refuses("Query", request, "length 1 or 2 only"));
}

CAF_TEST(errors of filters precede those of keys and segments) {
  CAF_CHECK(refuses("Query", R"({"TableName": "plain", "FilterExpression": "",
    "KeyConditionExpression": "p = q"})"_json,
                    "can not be empty"));
  CAF_CHECK(refuses("Scan", R"({"TableName": "plain", "Segment": 1,
    "ScanFilter": {"n": {"ComparisonOperator": "EQ"}}})"_json,
                    "number of argument"));
}

CAF_TEST(a scan of projected attributes needs an index) {
  CAF_CHECK(refuses(
    "Scan", {{"TableName", "plain"}, {"Select", "ALL_PROJECTED_ATTRIBUTES"}},
    "only when Querying using an IndexName"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace query_operations_test
