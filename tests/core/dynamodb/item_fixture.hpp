// A service with two tables, for the tests of item operations.

#pragma once

#include "covey/tests/core/dynamodb/service_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace covey::core::test {

/// "plain" has the key p. "indexed" has the key p, s (a number), the local
/// index by_l, the global index by_g, which includes `kept`, and the global
/// index wide, whose key is a, b; c, d.
struct item_fixture : service_fixture {
  item_fixture() {
    ok("CreateTable", R"({
      "TableName": "plain", "BillingMode": "PAY_PER_REQUEST",
      "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}],
      "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}]})"_json);
    auto table = R"({
      "TableName": "indexed", "BillingMode": "PAY_PER_REQUEST",
      "AttributeDefinitions": [{"AttributeName": "s", "AttributeType": "N"}],
      "LocalSecondaryIndexes": [
        {"IndexName": "by_l", "Projection": {"ProjectionType": "KEYS_ONLY"}}],
      "GlobalSecondaryIndexes": [
        {"IndexName": "by_g", "Projection": {"ProjectionType": "INCLUDE",
                                             "NonKeyAttributes": ["kept"]}},
        {"IndexName": "wide", "Projection": {"ProjectionType": "ALL"}}]})"_json;
    for (const auto* name : {"p", "l", "g", "a", "b", "c", "d"})
      table["AttributeDefinitions"].push_back(
        {{"AttributeName", name}, {"AttributeType", "S"}});
    table["KeySchema"] = key_schema_of("p", "s");
    table["LocalSecondaryIndexes"][0]["KeySchema"] = key_schema_of("p", "l");
    table["GlobalSecondaryIndexes"][0]["KeySchema"] = key_schema_of("g", "");
    table["GlobalSecondaryIndexes"][1]["KeySchema"] = key_schema_of("ab", "cd");
    ok("CreateTable", table);
  }

  /// Each letter names an attribute.
  static json key_schema_of(std::string_view partition, std::string_view sort) {
    auto result = json::array();
    for (auto x : partition)
      result.push_back(
        {{"AttributeName", std::string{x}}, {"KeyType", "HASH"}});
    for (auto x : sort)
      result.push_back(
        {{"AttributeName", std::string{x}}, {"KeyType", "RANGE"}});
    return result;
  }

  /// Converts an object of strings, numbers and arrays to DynamoDB's form.
  static json typed(const json& plain) {
    auto result = json::object();
    for (const auto& x : plain.items())
      result[x.key()] = typed_value(x.value());
    return result;
  }

  static json typed_value(const json& plain) {
    if (plain.is_string())
      return {{"S", plain}};
    if (plain.is_number())
      return {{"N", plain.dump()}};
    auto elements = json::array();
    for (const auto& x : plain)
      elements.push_back(typed_value(x));
    return {{"L", elements}};
  }

  static json with(json request, const json& more) {
    request.update(more);
    return request;
  }

  bool refuses(const std::string& operation, const json& request,
               std::string_view text) {
    auto message = error_text(call(operation, request));
    if (message.find(text) != std::string::npos)
      return true;
    CAF_MESSAGE(operation << " returned: " << message);
    return false;
  }

  void put(const std::string& table, const json& plain) {
    ok("PutItem", {{"TableName", table}, {"Item", typed(plain)}});
  }

  /// Null if "plain" has no such item.
  json get(const std::string& p) {
    return ok("GetItem",
              {{"TableName", "plain"}, {"Key", typed({{"p", p}})}})["Item"];
  }
};

} // namespace covey::core::test
