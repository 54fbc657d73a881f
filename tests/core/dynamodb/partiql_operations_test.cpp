// ExecuteStatement, BatchExecuteStatement and ExecuteTransaction.

#define CAF_SUITE dynamodb.partiql_operations

#include "covey/tests/core/dynamodb/item_fixture.hpp"

namespace partiql_operations_test {

using namespace covey::core::test;

namespace {

struct fixture : item_fixture {
  /// The partition x has the items 1 to 4, and y has 5 and 6. Their `l` sorts
  /// in reverse.
  fixture() {
    for (int s = 1; s <= 6; ++s)
      put("indexed", {{"p", s <= 4 ? "x" : "y"},
                      {"s", s},
                      {"l", std::to_string(7 - s)},
                      {"g", s == 3 ? "three" : "other"},
                      {"extra", s % 2}});
    put("plain", {{"p", "a"}, {"n", 1}, {"m", 2}});
  }

  static json statement(const std::string& text,
                        const json& more = json::object()) {
    return with({{"Statement", text}}, more);
  }

  static json list(const char* member, const std::vector<std::string>& texts) {
    json result{{member, json::array()}};
    for (const auto& text : texts)
      result[member].push_back(statement(text));
    return result;
  }

  static json batch(const std::vector<std::string>& texts) {
    return list("Statements", texts);
  }

  static json transaction(const std::vector<std::string>& texts) {
    return list("TransactStatements", texts);
  }

  static json only(const json& plain) {
    return json::array({typed(plain)});
  }

  json items(const std::string& text) {
    return ok("ExecuteStatement", statement(text)).at("Items");
  }

  /// The `s` of the items. A bar ends each page but the last.
  std::string pages(const std::string& text, int limit = 100) {
    auto request = statement(text, {{"Limit", limit}});
    std::string result;
    while (result.size() < 50) {
      auto response = ok("ExecuteStatement", request);
      for (const auto& x : response["Items"])
        result += x.at("s").at("N").get<std::string>();
      if (!response.contains("NextToken"))
        break;
      result += '|';
      request["NextToken"] = response["NextToken"];
    }
    return result;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(partiql_tests, fixture)

CAF_TEST(an insert does not replace an item) {
  auto request = statement("INSERT INTO plain VALUE {'p': ?, 'n': 1}",
                           {{"Parameters", json::array({typed_value("b")})}});
  CAF_CHECK(ok("ExecuteStatement", request)["Items"] == json::array());
  CAF_CHECK(get("b") == typed({{"p", "b"}, {"n", 1}}));
  CAF_CHECK_EQUAL(error_type(call("ExecuteStatement", request)),
                  "DuplicateItemException");
  CAF_CHECK(refuses("ExecuteStatement",
                    statement("INSERT INTO plain VALUE {'n': 1}"),
                    "Missing the key p"));
}

CAF_TEST(an update returns the image that it asks for) {
  const std::string update
    = "UPDATE plain SET n = n + 1 WHERE p = 'a' RETURNING ";
  CAF_CHECK(items(update + "MODIFIED OLD *") == only({{"n", 1}}));
  CAF_CHECK(items(update + "MODIFIED NEW *") == only({{"n", 3}}));
  CAF_CHECK(items(update + "ALL OLD *")
            == only({{"p", "a"}, {"n", 3}, {"m", 2}}));
  CAF_CHECK(items("UPDATE plain REMOVE m WHERE p = 'a' RETURNING ALL NEW *")
            == only({{"p", "a"}, {"n", 4}}));
}

CAF_TEST(an update needs its item and leaves the key alone) {
  CAF_CHECK_EQUAL(
    error_type(call("ExecuteStatement",
                    statement("UPDATE plain SET n = 1 WHERE p = 'b'"))),
    "ConditionalCheckFailedException");
  auto failure
    = call("ExecuteStatement",
           statement("UPDATE plain SET n = 5 WHERE p = 'a' AND n = 4",
                     {{"ReturnValuesOnConditionCheckFailure", "ALL_OLD"}}));
  CAF_CHECK(failure["Item"] == get("a"));
  CAF_CHECK(refuses("ExecuteStatement",
                    statement("UPDATE plain SET p = 'b' WHERE p = 'a'"),
                    "part of the key"));
}

CAF_TEST(a delete fails only for an item that does not match) {
  const std::string text = "DELETE FROM plain WHERE p = 'a' AND n = ";
  CAF_CHECK(refuses("ExecuteStatement", statement(text + "2"), "conditional"));
  CAF_CHECK_EQUAL(items(text + "1 RETURNING ALL OLD *").size(), 1u);
  CAF_CHECK(items(text + "2 RETURNING ALL OLD *").empty());
}

CAF_TEST(a select gets or queries or scans) {
  CAF_CHECK(items("SELECT n FROM plain WHERE p = 'a'") == only({{"n", 1}}));
  CAF_CHECK(items("SELECT n FROM plain WHERE p = 'a' AND n = 2").empty());
  const std::string where = "SELECT * FROM indexed WHERE ";
  CAF_CHECK_EQUAL(pages(where + "p = 'x' AND s > 1 AND s < 4"), "23");
  CAF_CHECK_EQUAL(pages(where + "p = 'x' ORDER BY s DESC"), "4321");
  CAF_CHECK_EQUAL(pages(where + "p IN ['x', 'y'] ORDER BY p DESC"), "561234");
  CAF_CHECK_EQUAL(pages(where + "s < 5 AND extra = 1"), "13");
  CAF_CHECK_EQUAL(items("SELECT * FROM indexed").size(), 6u);
}

CAF_TEST(pages count items before the filter and continue across ranges) {
  const std::string where = "SELECT * FROM indexed WHERE ";
  CAF_CHECK_EQUAL(pages(where + "p IN ['x', 'y']", 5), "12345|6");
  CAF_CHECK_EQUAL(pages(where + "p = 'x' AND extra = 0", 3), "2|4");
  CAF_CHECK_EQUAL(pages(where + "p = 'x' AND s IN [0, 1, 2, 4]", 2), "12|4");
  CAF_CHECK_EQUAL(pages("SELECT * FROM indexed", 4).size(), 7u);
}

CAF_TEST(a token belongs to its statement) {
  const std::string text = "SELECT * FROM indexed WHERE p = 'x'";
  auto first = ok("ExecuteStatement", statement(text, {{"Limit", 1}}));
  CAF_CHECK(first["LastEvaluatedKey"] == typed({{"p", "x"}, {"s", 1}}));
  CAF_CHECK(
    refuses("ExecuteStatement",
            statement(text + " AND s > 0", {{"NextToken", first["NextToken"]}}),
            "NextToken does not match"));
  CAF_CHECK(refuses("ExecuteStatement", statement(text, {{"NextToken", "?"}}),
                    "Invalid NextToken"));
}

CAF_TEST(only a local index fetches attributes from the table) {
  const std::string local = " FROM indexed.by_l WHERE p = 'x'";
  CAF_CHECK_EQUAL(pages("SELECT *" + local, 3), "432|1");
  CAF_CHECK(items("SELECT extra" + local + " AND l = '4'")
            == only({{"extra", 1}}));
  CAF_CHECK(refuses("ExecuteStatement",
                    statement("SELECT *" + local + " AND extra = 1"),
                    "filter attributes: [extra]"));
  CAF_CHECK(items("SELECT * FROM indexed.by_l WHERE extra = 1").empty());
  const std::string global = " FROM indexed.by_g WHERE g = 'three'";
  CAF_CHECK_EQUAL(pages("SELECT *" + global), "3");
  CAF_CHECK(refuses("ExecuteStatement", statement("SELECT extra" + global),
                    "does not project [extra]"));
  CAF_CHECK(refuses("ExecuteStatement",
                    statement("SELECT *" + global, {{"ConsistentRead", true}}),
                    "consistent read is not supported"));
  CAF_CHECK_EQUAL(error_text(call("ExecuteStatement",
                                  statement("SELECT * FROM indexed.none"))),
                  "The table does not have the specified index");
}

CAF_TEST(capacity adds up over ranges) {
  auto response = ok(
    "ExecuteStatement",
    statement("SELECT * FROM indexed WHERE p IN ['x', 'y']",
              {{"ReturnConsumedCapacity", "TOTAL"}, {"ConsistentRead", true}}));
  CAF_CHECK(response["ConsumedCapacity"]["CapacityUnits"] == 2.0);
}

CAF_TEST(the statements of a batch fail one by one) {
  auto responses
    = ok("BatchExecuteStatement",
         batch({"INSERT INTO plain VALUE {'p': 'b'}",
                "INSERT INTO plain VALUE {'p': 'a'}",
                "UPDATE plain SET n = 1 WHERE p = 'c'", "DELETE FROM plain",
                "DELETE FROM absent WHERE p = 'a'", "nonsense"}))["Responses"];
  std::string codes;
  for (const auto& x : responses)
    codes += x.value("/Error/Code"_json_pointer, "done") + ' ';
  CAF_CHECK_EQUAL(codes, "done DuplicateItem ConditionalCheckFailed "
                         "ValidationError ResourceNotFound ValidationError ");
  CAF_CHECK(!get("b").is_null());
}

CAF_TEST(a batch reads single items) {
  auto responses
    = ok("BatchExecuteStatement",
         batch({"SELECT n FROM plain WHERE p = 'a'",
                "SELECT * FROM plain WHERE p = 'b'",
                "SELECT * FROM indexed WHERE p = 'x'"}))["Responses"];
  CAF_CHECK(responses[0]["Item"] == typed({{"n", 1}}));
  CAF_CHECK(responses[1] == json({{"TableName", "plain"}}));
  CAF_CHECK(responses[2]["Error"]["Code"] == "ValidationError");
}

CAF_TEST(a transaction applies all statements or none) {
  const std::string insert = "INSERT INTO plain VALUE {'p': 'b'}";
  const std::string check = "EXISTS(SELECT * FROM plain WHERE p = 'a' AND n = ";
  CAF_CHECK(
    refuses("ExecuteTransaction",
            transaction({insert, check + "2)",
                         "INSERT INTO indexed VALUE {'p': 'x', 's': 1}"}),
            "[None, ConditionalCheckFailed, DuplicateItem]"));
  CAF_CHECK(get("b").is_null());
  auto request
    = with(transaction({insert, check + "1)"}), {{"ClientRequestToken", "t"}});
  ok("ExecuteTransaction", request);
  ok("ExecuteTransaction", request);
  auto responses
    = ok("ExecuteTransaction",
         transaction({"SELECT p FROM plain WHERE p = 'b'",
                      "SELECT * FROM plain WHERE p = 'c'"}))["Responses"];
  CAF_CHECK(responses[0]["Item"] == typed({{"p", "b"}}));
  CAF_CHECK(responses[1] == json::object());
}

CAF_TEST(each statement needs the rights on its own table) {
  using covey::core::dynamodb::table_right;
  who.may = [](std::string_view table, table_right right) {
    return table == "plain" && right == table_right::write;
  };
  const std::string allowed = "UPDATE plain SET n = 2 WHERE p = 'a'";
  const std::string denied = "DELETE FROM indexed WHERE p = 'x' AND s = 1";
  for (const auto& text : {denied, allowed + " RETURNING ALL OLD *",
                           std::string{"SELECT * FROM plain"}})
    CAF_CHECK_EQUAL(error_type(call("ExecuteStatement", statement(text))),
                    "AccessDeniedException");
  CAF_CHECK_EQUAL(
    error_type(call("ExecuteTransaction", transaction({allowed, denied}))),
    "AccessDeniedException");
  auto responses
    = ok("BatchExecuteStatement", batch({allowed, denied}))["Responses"];
  CAF_CHECK(!responses[0].contains("Error"));
  CAF_CHECK(responses[1]["Error"]["Code"] == "AccessDenied");
}

CAF_TEST(a batch notices that another node has replaced its table) {
  covey::core::dynamodb::service other{store};
  auto request = batch({"INSERT INTO plain VALUE {'q': 'a'}"});
  auto fails = [this, &other, &request] {
    auto response = wait_for(begin(other, "BatchExecuteStatement", request));
    return response.at("Responses").at(0).contains("Error");
  };
  CAF_CHECK(fails());
  ok("DeleteTable", {{"TableName", "plain"}});
  ok("CreateTable", R"({
    "TableName": "plain", "BillingMode": "PAY_PER_REQUEST",
    "AttributeDefinitions": [{"AttributeName": "q", "AttributeType": "S"}],
    "KeySchema": [{"AttributeName": "q", "KeyType": "HASH"}]})"_json);
  CAF_CHECK(!fails());
}

CAF_TEST(invalid requests have no effect) {
  const std::string read = "SELECT * FROM plain WHERE p = 'a'";
  const std::string write = "DELETE FROM plain WHERE p = 'a'";
  CAF_CHECK(refuses("ExecuteStatement",
                    statement(write + std::string(8192, ' ')), "8192"));
  CAF_CHECK(refuses("ExecuteStatement", statement("EXISTS(" + read + ")"),
                    "EXISTS can only"));
  CAF_CHECK(refuses("BatchExecuteStatement", batch({write, read}), "together"));
  CAF_CHECK(
    refuses("BatchExecuteStatement", batch({write, write}), "duplicates"));
  CAF_CHECK(refuses("BatchExecuteStatement",
                    batch(std::vector<std::string>(26, write)), "equal to 25"));
  CAF_CHECK(refuses("ExecuteTransaction", transaction({write, read}), "both"));
  CAF_CHECK(
    refuses("ExecuteTransaction", transaction({write, write}), "one item"));
  CAF_CHECK(refuses("ExecuteTransaction",
                    transaction(std::vector<std::string>(101, write)),
                    "equal to 100"));
  CAF_CHECK(refuses("ExecuteTransaction",
                    transaction({write + " RETURNING ALL OLD *"}),
                    "TransactStatements[0]: RETURNING"));
  CAF_CHECK(!get("a").is_null());
}

CAF_TEST(a page that ends on a closed bound of a table is the last) {
  const std::string select = "SELECT * FROM indexed WHERE p = 'x' AND s ";
  CAF_CHECK_EQUAL(pages(select + "BETWEEN 2 AND 3", 1), "2|3");
  CAF_CHECK_EQUAL(pages(select + "BETWEEN 2 AND 3 ORDER BY s DESC", 1), "3|2");
  CAF_CHECK_EQUAL(pages(select + "<= 2", 2), "12");
  CAF_CHECK_EQUAL(pages(select + ">= 3 ORDER BY s DESC", 2), "43");
  CAF_CHECK_EQUAL(pages(select + ">= 3", 1), "3|4|");
  put("indexed", {{"p", "x"}, {"s", 7}, {"l", "3"}});
  CAF_CHECK_EQUAL(
    pages("SELECT * FROM indexed.by_l WHERE p = 'x' AND l <= '3'", 1), "4|7|");
}

CAF_TEST(a condition tests types and compares with a truth value) {
  auto count = [this](const std::string& condition) {
    return items("SELECT * FROM plain WHERE " + condition).size();
  };
  items("UPDATE plain SET b = false WHERE p = 'a'");
  CAF_CHECK_EQUAL(count("p IS STRING AND b IS BOOL AND n IS NOT STRING"), 1U);
  CAF_CHECK_EQUAL(count("p IS BOOL OR n IS STRING"), 0U);
  CAF_CHECK_EQUAL(count("attribute_exists(n) = true"), 1U);
  CAF_CHECK_EQUAL(count("attribute_exists(n) = false"), 0U);
}

CAF_TEST(an update may begin with its table and condition) {
  CAF_CHECK(
    items("FROM plain WHERE p = 'a' SET n = 7 REMOVE m RETURNING ALL NEW *")
    == only({{"p", "a"}, {"n", 7}}));
  CAF_CHECK(refuses("ExecuteStatement",
                    statement("FROM plain SET n = 8 WHERE p = 'a'"),
                    "well formed"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace partiql_operations_test
