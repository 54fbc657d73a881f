// Retries of an SDK, and new calls that repeat an ID.

#define CAF_SUITE dynamodb.retries

#include "covey/tests/core/dynamodb/table_fixture.hpp"

#include <set>

namespace dynamodb_retries_test {

using nlohmann::json;

struct retry_fixture : covey::core::test::table_fixture {
  retry_fixture() {
    create("orders");
  }

  /// Returns the type of the error. All calls have the same ID.
  std::string send(const std::string& operation, const json& body,
                   int attempt) {
    return error_type(call(operation, body, "same", attempt));
  }

  /// The count after each attempt.
  std::string counts(const std::string& operation, const json& body,
                     std::initializer_list<int> attempts) {
    std::string result;
    for (auto attempt : attempts)
      result += send(operation, body, attempt).empty() ? count() : "!";
    return result;
  }

  std::string count() {
    return ok("GetItem", request_for("orders", R"({"Key": {"p": {"S": "a"}}})"))
      .value("/Item/n/N"_json_pointer, "0");
  }

  void recreate() {
    ok("DeleteTable", {{"TableName", "orders"}});
    create("orders");
  }

  json increment = request_for("orders", R"({"Key": {"p": {"S": "a"}},
    "UpdateExpression": "ADD n :n",
    "ExpressionAttributeValues": {":n": {"N": "1"}}})");
  json transaction{{"TransactItems", json::array({{{"Update", increment}}})}};
  std::map<std::string, json> writes{{"UpdateItem", increment},
                                     {"TransactWriteItems", transaction}};
};

CAF_TEST_FIXTURE_SCOPE(retry_tests, retry_fixture)

CAF_TEST(an attempt number that was already seen begins a new call) {
  for (const auto& [operation, body] : writes) {
    recreate();
    CAF_CHECK_EQUAL(counts(operation, body, {1, 2, 1, 1, 2, 3, 2, 4}),
                    "11233344");
  }
}

CAF_TEST(an overtaken attempt is neither applied nor acknowledged) {
  for (const auto& [operation, body] : writes) {
    recreate();
    CAF_CHECK_EQUAL(counts(operation, body, {2, 1, 3, 2}), "1!12");
  }
}

CAF_TEST(a call without an attempt number is always new) {
  CAF_CHECK_EQUAL(counts("UpdateItem", increment, {0, 0}), "12");
}

CAF_TEST(one of several concurrent calls with the same ID gets a lock) {
  auto lock = request_for("orders", R"json({"Item": {"p": {"S": "a"}},
    "ConditionExpression": "attribute_not_exists(p)"})json");
  std::multiset<std::string> errors;
  for (const auto& response : {begin(*service, "PutItem", lock, "same"),
                               begin(*service, "PutItem", lock, "same"),
                               begin(*service, "PutItem", lock, "same")})
    errors.insert(error_type(wait_for(response)));
  CAF_CHECK_EQUAL(errors.count(""), 1U);
  CAF_CHECK_EQUAL(errors.count("ConditionalCheckFailedException"), 2U);
  CAF_CHECK_EQUAL(send("PutItem", lock, 2), "ConditionalCheckFailedException");
}

CAF_TEST(a repeated batch is written again) {
  auto batch = R"({"RequestItems": {"orders": [
    {"PutRequest": {"Item": {"p": {"S": "b"}}}},
    {"PutRequest": {"Item": {"p": {"S": "a"}, "n": {"N": "5"}}}}]}})"_json;
  send("BatchWriteItem", batch, 1);
  ok("UpdateItem", increment);
  CAF_CHECK_EQUAL(counts("BatchWriteItem", batch, {2, 1}), "65");
}

CAF_TEST(a write to an earlier table of the same name does not count) {
  auto with_token = transaction;
  with_token["ClientRequestToken"] = "token";
  for (const auto& [operation, body] :
       {std::pair{"UpdateItem", increment},
        std::pair{"TransactWriteItems", transaction},
        std::pair{"TransactWriteItems", with_token}}) {
    send(operation, body, 1);
    recreate();
    CAF_CHECK_EQUAL(counts(operation, body, {2, 3}), "11");
  }
}

CAF_TEST(only the retry of a table creation succeeds again) {
  auto request = table_request("baskets");
  CAF_CHECK_EQUAL(send("CreateTable", request, 1), "");
  CAF_CHECK_EQUAL(send("CreateTable", request, 2), "");
  CAF_CHECK_EQUAL(send("CreateTable", request, 1), "ResourceInUseException");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace dynamodb_retries_test
