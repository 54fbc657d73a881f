// Reads at a replica that lags behind its leader.

#define CAF_SUITE dynamodb.eventual_reads

#include "covey/core/dynamodb/gateway/eventual_reads.hpp"
#include "covey/tests/core/dynamodb/item_fixture.hpp"

namespace eventual_reads_test {

using namespace covey::core::test;
using covey::core::dynamodb::eventual_reads;

namespace {

struct fixture : item_fixture {
  fixture() {
    write_items("old");
    catch_up();
  }

  void write_items(const std::string& value) {
    put("plain", {{"p", "x"}, {"v", value}});
    for (int s : {1, 2})
      put("indexed", {{"p", "x"},
                      {"s", s},
                      {"l", "x"},
                      {"g", "x"},
                      {"kept", value},
                      {"v", value}});
  }

  void catch_up() {
    store.replica = store.keys.sides.begin()->second.stored;
  }
  void end_trust() {
    store.keys.pass(eventual_reads::trust_ms);
  }
  void cut_off_leader() {
    store.inject = [](const memory_store::calls&) {
      return memory_store::fault::loses_request;
    };
  }

  /// "old" or "new", or else the type of the error.
  std::string seen_by(const std::string& operation, const json& request) {
    auto response = call(operation, request);
    for (const auto* value : {"old", "new"})
      if (response.dump().find(typed_value(value).dump()) != std::string::npos)
        return value;
    return error_type(response);
  }

  /// Through another worker, which belongs to this node if `is_local`.
  void change(const std::string& operation, const json& request,
              bool is_local) {
    auto changes = store.changes;
    CAF_REQUIRE_EQUAL(error_type(wait_for(begin(other, operation, request))),
                      "");
    if (!is_local)
      store.changes = changes;
  }

  static json query(const char* index, const char* key) {
    return {{"TableName", "indexed"},
            {"IndexName", index},
            {"KeyConditionExpression", std::string{key} + " = :x"},
            {"ExpressionAttributeValues", typed({{":x", "x"}})}};
  }

  /// One of each kind, with `more` where ConsistentRead belongs.
  std::vector<std::pair<std::string, json>> reads(const json& more) const {
    json keys{{"Keys", json::array({get_x["Key"]})}};
    auto by_key
      = with({{"Statement", "SELECT * FROM plain WHERE p = 'x'"}}, more);
    auto fetching = with(query("by_l", "p"), {{"Select", "ALL_ATTRIBUTES"}});
    return {
      {"GetItem", with(get_x, more)},
      {"BatchGetItem", {{"RequestItems", {{"plain", with(keys, more)}}}}},
      {"Query", with(fetching, more)},
      {"Scan", with(plain, more)},
      {"ExecuteStatement", by_key},
      {"ExecuteStatement", with({{"Statement", "SELECT * FROM plain"}}, more)},
      {"BatchExecuteStatement", {{"Statements", json::array({by_key})}}}};
  }

  covey::core::dynamodb::service other{store};
  const json plain{{"TableName", "plain"}};
  const json get_x = with(plain, {{"Key", typed({{"p", "x"}})}});
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(eventual_reads_tests, fixture)

CAF_TEST(eventual reads need no leader and all others are strong) {
  write_items("new");
  for (const auto& [operation, request] : reads({{"ConsistentRead", true}}))
    CAF_CHECK_EQUAL(seen_by(operation, request), "new");
  CAF_CHECK_EQUAL(
    seen_by("TransactGetItems",
            {{"TransactItems", json::array({json{{"Get", get_x}}})}}),
    "new");
  cut_off_leader();
  for (const auto& [operation, request] : reads(json::object())) {
    end_trust();
    CAF_CHECK_EQUAL(seen_by(operation, request), "old");
  }
  CAF_CHECK_EQUAL(seen_by("Query", query("by_g", "g")), "old");
}

CAF_TEST(a replica ends a page at the same key as the leader) {
  for (const auto& request : {query("by_g", "g"), query("by_l", "p")}) {
    catch_up();
    auto page = ok("Query", with(request, {{"Limit", 1}}));
    CAF_CHECK_EQUAL(page["LastEvaluatedKey"].size(), 3u);
    store.replica.reset();
    CAF_CHECK(ok("Query", with(request, {{"Limit", 1}})) == page);
  }
}

CAF_TEST(synchronous indexes stay strong) {
  ok("TagResource", R"({
    "ResourceArn": "arn:aws:dynamodb:us-east-1:000000000000:table/indexed",
    "Tags": [{"Key": "covey:synchronous-indexes", "Value": "true"}]})"_json);
  catch_up();
  write_items("new");
  CAF_CHECK_EQUAL(seen_by("Query", query("by_g", "g")), "new");
}

CAF_TEST(a change through another node is noticed once the replica has it) {
  CAF_CHECK_EQUAL(seen_by("Query", query("by_g", "g")), "old");
  change("UpdateTable", R"({"TableName": "indexed",
    "GlobalSecondaryIndexUpdates": [{"Delete": {"IndexName": "by_g"}}]})"_json,
         false);
  change("DeleteTable", plain, false);
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "old");
  catch_up();
  end_trust();
  CAF_CHECK(refuses("Query", query("by_g", "g"), "not have the specified"));
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "ResourceNotFoundException");
}

CAF_TEST(a recreated table replaces the cached one) {
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "old");
  change("DeleteTable", plain, false);
  change("CreateTable", R"({
    "TableName": "plain", "BillingMode": "PAY_PER_REQUEST",
    "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}],
    "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}]})"_json,
         false);
  change("PutItem", with(plain, {{"Item", typed({{"p", "x"}, {"v", "new"}})}}),
         false);
  catch_up();
  end_trust();
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "new");
}

CAF_TEST(every worker of a node notices its changes at once) {
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "old");
  change("DeleteTable", plain, true);
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "ResourceNotFoundException");
}

CAF_TEST(a replica that lacks the newest schema still serves reads) {
  ok("UpdateTimeToLive", R"({"TableName": "plain",
    "TimeToLiveSpecification": {"AttributeName": "t", "Enabled": true}})"_json);
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "old");
  end_trust();
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "old");
  end_trust();
  cut_off_leader();
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "InternalServerError");
  catch_up();
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "old");
}

CAF_TEST(reads share a check and then trust it) {
  auto count_calls = [this] {
    auto first = begin(*service, "GetItem", get_x);
    auto second = begin(*service, "GetItem", get_x);
    size_t result = 0;
    while (store.step())
      ++result;
    CAF_CHECK(first->contains("Item") && *first == *second);
    return result;
  };
  store.advance(0);
  CAF_CHECK_EQUAL(count_calls(), 3u);
  CAF_CHECK_EQUAL(count_calls(), 2u);
  end_trust();
  CAF_CHECK_EQUAL(count_calls(), 3u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace eventual_reads_test
