// Reads and writes of items: alone, in batches and in transactions.

#define CAF_SUITE dynamodb.item_operations

#include "covey/tests/core/dynamodb/item_fixture.hpp"

namespace item_operations_test {

using namespace covey::core::test;
using covey::core::dynamodb::table_right;

namespace {

struct fixture : item_fixture {
  static json at(const std::string& p, const json& more = json::object()) {
    return with({{"TableName", "plain"}, {"Key", typed({{"p", p}})}}, more);
  }

  static json putting(const std::string& table, const json& plain) {
    return {{"TableName", table}, {"Item", typed(plain)}};
  }

  static json batch_of(const std::string& table, const json& requests) {
    return {{"RequestItems", {{table, requests}}}};
  }

  static json put_request(const json& plain) {
    return {{"PutRequest", {{"Item", typed(plain)}}}};
  }

  static json transaction_of(const std::vector<json>& actions) {
    return {{"TransactItems", actions}};
  }

  static json adding_one(const std::string& p) {
    return at(p, {{"UpdateExpression", "ADD n :one"},
                  {"ExpressionAttributeValues", typed({{":one", 1}})}});
  }

  /// Loses the next `count` requests to the store.
  void lose(int count) {
    store.inject = [count](const memory_store::calls&) mutable {
      return count-- > 0 ? memory_store::fault::loses_request
                         : memory_store::fault::none;
    };
  }

  const std::string arn = "arn:aws:dynamodb:us-east-1:000000000000:table/plain";
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(item_operations_tests, fixture)

CAF_TEST(a put and a delete return the item that they replace) {
  json all_old{{"ReturnValues", "ALL_OLD"}};
  auto first = with(putting("plain", {{"p", "x"}, {"n", 1}}), all_old);
  CAF_CHECK(ok("PutItem", first).empty());
  CAF_CHECK(ok("PutItem", first)["Attributes"] == first["Item"]);
  CAF_CHECK(ok("DeleteItem", at("x", all_old))["Attributes"] == first["Item"]);
  CAF_CHECK(get("x").is_null());
  CAF_CHECK(refuses("PutItem", with(first, {{"ReturnValues", "ALL_NEW"}}),
                    "ReturnValues can only be ALL_OLD or NONE"));
}

CAF_TEST(an update returns only the paths that it names) {
  auto returned = [this](const char* values) {
    put("plain", {{"p", "x"}, {"same", 1}, {"other", 2}, {"l", {3, 4}}});
    return ok("UpdateItem",
              at("x", {{"UpdateExpression", "SET same = :v REMOVE l[0]"},
                       {"ExpressionAttributeValues", typed({{":v", 1}})},
                       {"ReturnValues", values}}))["Attributes"];
  };
  // The successor has taken the place of the removed element.
  CAF_CHECK(returned("UPDATED_NEW")
            == typed({{"same", 1}, {"l", json::array({4})}}));
  CAF_CHECK(returned("UPDATED_OLD")
            == typed({{"same", 1}, {"l", json::array({3})}}));
  CAF_CHECK_EQUAL(returned("ALL_NEW").size(), 4u);
  CAF_CHECK(returned("NONE").is_null());
}

CAF_TEST(an update creates an item unless it only removes) {
  ok("UpdateItem", at("empty"));
  CAF_CHECK(get("empty") == typed({{"p", "empty"}}));
  ok("UpdateItem", at("x", {{"UpdateExpression", "REMOVE a"}}));
  ok("UpdateItem",
     at("x", R"({"AttributeUpdates": {"a": {"Action": "DELETE"}}})"_json));
  CAF_CHECK(get("x").is_null());
}

CAF_TEST(a failed condition changes nothing and can return the item) {
  put("plain", {{"p", "x"}, {"n", 1}});
  auto response = call("DeleteItem", at("x", R"({
    "Expected": {"p": {"Exists": false}},
    "ReturnValuesOnConditionCheckFailure": "ALL_OLD"})"_json));
  CAF_CHECK_EQUAL(error_type(response), "ConditionalCheckFailedException");
  CAF_CHECK(response["Item"] == typed({{"p", "x"}, {"n", 1}}));
  CAF_CHECK(response["Item"] == get("x"));
}

CAF_TEST(keys are checked against the table and its indexes) {
  auto refuses_put = [this](const json& more, std::string_view text) {
    return refuses(
      "PutItem", putting("indexed", with({{"p", "x"}, {"s", 1}}, more)), text);
  };
  CAF_CHECK(refuses_put({{"s", "1"}}, "Type mismatch for key s expected: N"));
  CAF_CHECK(refuses_put({{"p", ""}}, "empty string value. Key: p"));
  CAF_CHECK(refuses_put({{"p", std::string(2049, 'x')}}, "Size of hashkey"));
  CAF_CHECK(refuses_put({{"g", 1}}, "Type mismatch for Index Key g"));
  CAF_CHECK(refuses_put({{"l", ""}}, "IndexName: by_l, IndexKey: l"));
  std::string half(513, 'x');
  CAF_CHECK(refuses_put({{"c", half}, {"d", half}}, "Actual Size: 1026 bytes"));
  put("indexed", {{"p", std::string(2048, 'x')}, {"s", 1}});
  CAF_CHECK(refuses("PutItem", putting("indexed", {{"p", "x"}}),
                    "Missing the key s in the item"));
  CAF_CHECK(refuses("GetItem", at("x", {{"TableName", "indexed"}}),
                    "does not match the schema"));
  CAF_CHECK(refuses("UpdateItem", at("x", {{"UpdateExpression", "REMOVE p"}}),
                    "Cannot update attribute p"));
}

CAF_TEST(an update cannot give an index key another type) {
  put("indexed", {{"p", "x"}, {"s", 1}});
  json update{{"TableName", "indexed"},
              {"Key", typed({{"p", "x"}, {"s", 1}})},
              {"UpdateExpression", "SET g = s"}};
  CAF_CHECK(refuses("UpdateItem", update, "index key to unsupported type"));
  update["UpdateExpression"] = "SET g = :v";
  update["ExpressionAttributeValues"] = typed({{":v", 1}});
  CAF_CHECK(refuses("UpdateItem", update, "Type mismatch for Index Key g"));
}

CAF_TEST(an item may have exactly 400 KB) {
  put("plain", {{"p", "x"}, {"v", std::string(409'597, 'v')}});
  CAF_CHECK(refuses(
    "PutItem", putting("plain", {{"p", "x"}, {"v", std::string(409'598, 'v')}}),
    "Item size has exceeded"));
  CAF_CHECK(refuses("UpdateItem", adding_one("x"), "Item size to update"));
}

CAF_TEST(consumed capacity follows the size and names the table as given) {
  put("plain", {{"p", "x"}, {"v", std::string(5000, 'v')}});
  auto read
    = at("x", {{"TableName", arn}, {"ReturnConsumedCapacity", "TOTAL"}});
  json expected{{"TableName", arn}, {"CapacityUnits", 1.0}};
  CAF_CHECK(ok("GetItem", read)["ConsumedCapacity"] == expected);
  read["ConsistentRead"] = true;
  CAF_CHECK(ok("GetItem", read)["ConsumedCapacity"]["CapacityUnits"] == 2);
  CAF_CHECK(ok("DeleteItem", read)["ConsumedCapacity"]["CapacityUnits"] == 5);
}

CAF_TEST(a write reports its indexes and its item collection) {
  auto response = ok(
    "PutItem",
    with(putting("indexed", {{"p", "x"}, {"s", 1}, {"l", "l"}, {"g", "g"}}),
         {{"ReturnConsumedCapacity", "INDEXES"},
          {"ReturnItemCollectionMetrics", "SIZE"}}));
  CAF_CHECK(response["ConsumedCapacity"] == R"({
    "TableName": "indexed", "CapacityUnits": 3, "Table": {"CapacityUnits": 1},
    "LocalSecondaryIndexes": {"by_l": {"CapacityUnits": 1}},
    "GlobalSecondaryIndexes": {"by_g": {"CapacityUnits": 1}}})"_json);
  CAF_CHECK(response["ItemCollectionMetrics"]["ItemCollectionKey"]
            == typed({{"p", "x"}}));
}

CAF_TEST(an invalid batch writes nothing) {
  auto first = put_request({{"p", "x"}});
  CAF_CHECK(
    refuses("BatchWriteItem",
            batch_of("plain", json::array({first, put_request({{"p", 1}})})),
            "does not match the schema"));
  auto request = batch_of("plain", json::array({first}));
  request["RequestItems"][arn] = json::array({first});
  CAF_CHECK(refuses("BatchWriteItem", request, "contains duplicates"));
  request["RequestItems"][arn] = std::vector<json>(25, first);
  CAF_CHECK(refuses("BatchWriteItem", request, "Too many items"));
  CAF_CHECK(refuses("BatchWriteItem", batch_of("a b", json::array({first})),
                    "Map keys must satisfy"));
  CAF_CHECK(get("x").is_null());
}

CAF_TEST(a batch puts and deletes in several tables) {
  put("plain", {{"p", "old"}});
  auto request = batch_of(
    arn, json::array({put_request({{"p", "new"}}),
                      {{"DeleteRequest", {{"Key", typed({{"p", "old"}})}}}}}));
  request["RequestItems"]["indexed"] = {put_request({{"p", "x"}, {"s", 1}}),
                                        put_request({{"p", "x"}, {"s", 2}})};
  request["ReturnItemCollectionMetrics"] = "SIZE";
  auto response = ok("BatchWriteItem", request);
  CAF_CHECK(response["UnprocessedItems"] == json::object());
  CAF_CHECK_EQUAL(response["ItemCollectionMetrics"].size(), 1u);
  CAF_CHECK_EQUAL(response["ItemCollectionMetrics"]["indexed"].size(), 1u);
  CAF_CHECK(get("old").is_null());
  CAF_CHECK(!get("new").is_null());
}

CAF_TEST(a batch read stops at 16 MB and returns a request for the rest) {
  json reads{{"ConsistentRead", true}, {"Keys", {typed({{"p", "absent"}})}}};
  for (int i = 0; i < 55; ++i) {
    json key{{"p", std::to_string(i)}};
    put("plain", with(key, {{"v", std::string(300 << 10, 'v')}}));
    reads["Keys"].push_back(typed(key));
  }
  auto first = ok("BatchGetItem", batch_of("plain", reads));
  CAF_CHECK_EQUAL(first["Responses"]["plain"].size(), 52u);
  CAF_CHECK(first["UnprocessedKeys"]["plain"]["ConsistentRead"] == true);
  auto second
    = ok("BatchGetItem", {{"RequestItems", first["UnprocessedKeys"]}});
  CAF_CHECK_EQUAL(second["Responses"]["plain"].size(), 3u);
  CAF_CHECK(second["UnprocessedKeys"] == json::object());
  // It stops at 1 MB while other clients hold the memory.
  store.has_memory = false;
  auto third = ok("BatchGetItem", batch_of("plain", reads));
  CAF_CHECK_EQUAL(third["Responses"]["plain"].size(), 4u);
  CAF_CHECK_EQUAL(third["UnprocessedKeys"]["plain"]["Keys"].size(), 51u);
}

CAF_TEST(a batch fails only if no item has been processed) {
  put("plain", {{"p", "x"}});
  auto writes
    = batch_of("plain", {put_request({{"p", "a"}}), put_request({{"p", "b"}})});
  lose(2);
  CAF_CHECK_EQUAL(error_type(call("BatchWriteItem", writes)),
                  "InternalServerError");
  lose(1);
  CAF_CHECK(ok("BatchWriteItem", writes)["UnprocessedItems"]["plain"]
            == json::array({put_request({{"p", "a"}})}));
  json reads;
  for (int i = 0; i < 100; ++i)
    reads["Keys"].push_back(typed({{"p", std::to_string(i)}}));
  lose(99);
  auto response = ok("BatchGetItem", batch_of("plain", reads));
  CAF_CHECK_EQUAL(response["UnprocessedKeys"]["plain"]["Keys"].size(), 99u);
  lose(100);
  CAF_CHECK_EQUAL(error_type(call("BatchGetItem", batch_of("plain", reads))),
                  "InternalServerError");
}

CAF_TEST(
  every table needs a right and a returned item needs the right to read) {
  who.may = [](std::string_view table, table_right right) {
    return table == "plain" && right == table_right::write;
  };
  auto is_denied = [this](const std::string& operation, const json& request) {
    return error_type(call(operation, request)) == "AccessDeniedException";
  };
  ok("UpdateItem", adding_one("x"));
  CAF_CHECK(is_denied("GetItem", at("x")));
  CAF_CHECK(is_denied("Scan", {{"TableName", "plain"}}));
  CAF_CHECK(is_denied("UpdateItem", at("x", {{"ReturnValues", "ALL_NEW"}})));
  CAF_CHECK(
    is_denied("DeleteItem",
              at("x", {{"ReturnValuesOnConditionCheckFailure", "ALL_OLD"}})));
  CAF_CHECK(
    is_denied("TransactGetItems", transaction_of({{{"Get", at("x")}}})));
  json other{{"p", "x"}, {"s", 1}};
  CAF_CHECK(is_denied("TransactWriteItems",
                      transaction_of({{{"Delete", at("x")}},
                                      {{"Put", putting("indexed", other)}}})));
  auto batch = batch_of("plain", json::array({put_request({{"p", "x"}})}));
  ok("BatchWriteItem", batch);
  batch["RequestItems"]["indexed"] = json::array({put_request(other)});
  CAF_CHECK(is_denied("BatchWriteItem", batch));
}

CAF_TEST(a cancelled transaction gives a reason for each action) {
  put("plain", {{"p", "text"}, {"n", "a"}});
  put("plain", {{"p", "there"}});
  auto check
    = at("there", {{"ConditionExpression", "attribute_not_exists(p)"},
                   {"ReturnValuesOnConditionCheckFailure", "ALL_OLD"}});
  auto request = transaction_of({{{"Update", adding_one("x")}},
                                 {{"ConditionCheck", check}},
                                 {{"Update", adding_one("text")}}});
  CAF_CHECK(refuses("TransactWriteItems", request,
                    "[None, ConditionalCheckFailed, ValidationError]"));
  CAF_CHECK(
    call("TransactWriteItems", request)["CancellationReasons"][1]["Item"]
    == get("there"));
  CAF_CHECK(get("x").is_null());
}

CAF_TEST(a transaction with a token applies once) {
  auto request = with(
    transaction_of({{{"Update", adding_one("x")}}}),
    {{"ClientRequestToken", "token"}, {"ReturnConsumedCapacity", "TOTAL"}});
  auto units = [this, &request](const char* name) {
    return ok("TransactWriteItems", request)["ConsumedCapacity"][0][name];
  };
  CAF_CHECK(units("WriteCapacityUnits") == 2);
  CAF_CHECK(units("ReadCapacityUnits") == 2);
  CAF_CHECK(get("x") == typed({{"p", "x"}, {"n", 1}}));
}

CAF_TEST(a transaction is validated before it runs) {
  auto refuses_actions
    = [this](const std::vector<json>& actions, std::string_view text) {
        return refuses("TransactWriteItems", transaction_of(actions), text);
      };
  json remove{{"Delete", at("x")}};
  CAF_CHECK(refuses_actions({remove, remove}, "multiple operations on one"));
  CAF_CHECK(refuses_actions(std::vector<json>(101, remove), "equal to 100"));
  CAF_CHECK(refuses_actions({json::object()}, "can only contain one of"));
  CAF_CHECK(refuses_actions({{{"Update", at("x")}}},
                            "transactItems.1.member.update.updateExpression"));
  CAF_CHECK(refuses_actions({remove, {{"Put", putting("plain", {{"p", 1}})}}},
                            "[None, ValidationError]"));
  json large{
    {"Put", putting("plain", {{"p", "x"}, {"v", std::string(400'000, 'v')}})}};
  CAF_CHECK(refuses_actions(std::vector<json>(11, large), "larger than 4 MB"));
}

CAF_TEST(a transactional read returns its items in order) {
  put("plain", {{"p", "x"}, {"n", 1}});
  auto response
    = ok("TransactGetItems",
         transaction_of({{{"Get", at("absent")}},
                         {{"Get", at("x", {{"ProjectionExpression", "n"}})}}}));
  CAF_CHECK(response["Responses"]
            == R"([{}, {"Item": {"n": {"N": "1"}}}])"_json);
}

CAF_TEST(the tables of a batch get keep to one style of projection) {
  CAF_CHECK(refuses("BatchGetItem", R"({"RequestItems": {
    "plain": {"Keys": [{"p": {"S": "a"}}], "AttributesToGet": ["p"]},
    "indexed": {"Keys": [{"p": {"S": "a"}, "s": {"N": "1"}}],
                "ProjectionExpression": "p"}}})"_json,
                    "Can not use both"));
}

CAF_TEST(an invalid number is reported before a second type) {
  CAF_CHECK(refuses("GetItem", R"({"TableName": "plain",
    "Key": {"p": {"S": "a", "N": "x"}}})"_json,
                    "numeric value: x"));
}

CAF_TEST(only an item that exists must have the path of a removal) {
  json request{{"TableName", "plain"},
               {"Key", typed({{"p", "a"}})},
               {"UpdateExpression", "REMOVE x.y"}};
  ok("UpdateItem", request);
  CAF_CHECK(get("a").is_null());
  put("plain", {{"p", "a"}});
  CAF_CHECK(refuses("UpdateItem", request, "invalid for update"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace item_operations_test
