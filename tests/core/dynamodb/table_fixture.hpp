// A service, with the requests that the tests of tables and streams share.

#pragma once

#include "covey/tests/core/dynamodb/service_fixture.hpp"

namespace covey::core::test {

struct table_fixture : service_fixture {
  /// An on-demand table whose key is the string p, with `changes` merged in.
  static json table_request(const std::string& name,
                            const char* changes = "{}") {
    auto result = R"({
      "BillingMode": "PAY_PER_REQUEST",
      "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}],
      "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}]})"_json;
    result["TableName"] = name;
    result.merge_patch(json::parse(changes));
    return result;
  }

  /// The type of the error, such as "ValidationException", or "accepted".
  std::string error_of(const std::string& operation, const json& request) {
    auto type = error_type(call(operation, request));
    return type.empty() ? "accepted" : type;
  }

  std::string message_of(const std::string& operation, const json& request) {
    auto text = error_text(call(operation, request));
    return text.empty() ? "accepted" : text;
  }

  json create(const std::string& name, const char* changes = "{}") {
    return ok("CreateTable", table_request(name, changes))["TableDescription"];
  }

  json describe(const std::string& name) {
    return ok("DescribeTable", {{"TableName", name}})["Table"];
  }

  static json request_for(const std::string& table, const char* parameters) {
    auto result = json::parse(parameters);
    result["TableName"] = table;
    return result;
  }

  json update(const std::string& name, const char* parameters) {
    return ok("UpdateTable", request_for(name, parameters))["TableDescription"];
  }

  /// Takes all other rights from the caller.
  void allow_only(const std::string& table, dynamodb::table_right right) {
    who.may
      = [table, right](std::string_view name, dynamodb::table_right wanted) {
          return name == table && wanted == right;
        };
  }
};

} // namespace covey::core::test
