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
    auto known = std::pair{store.revisions, store.changes};
    CAF_REQUIRE_EQUAL(error_type(wait_for(begin(other, operation, request))),
                      "");
    if (!is_local)
      std::tie(store.revisions, store.changes) = known;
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

CAF_TEST(a worker that has never used a table needs no leader) {
  cut_off_leader();
  CAF_CHECK(wait_for(begin(other, "GetItem", get_x)).contains("Item"));
  for (const auto& [operation, request] : reads(json::object())) {
    restart();
    CAF_CHECK_EQUAL(seen_by(operation, request), "old");
  }
  for (const auto* operation :
       {"DescribeTable", "DescribeTimeToLive", "DescribeContinuousBackups"})
    CAF_CHECK_EQUAL(error_type(call(operation, plain)), "");
  CAF_CHECK(ok("ListTables", json::object())["TableNames"]
            == json::array({"indexed", "plain"}));
}

CAF_TEST(an idle worker gets a changed schema from the replica) {
  CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "old");
  for (auto is_local : {false, true}) {
    json ttl{{"AttributeName", "t"}, {"Enabled", !is_local}};
    change("UpdateTimeToLive", with(plain, {{"TimeToLiveSpecification", ttl}}),
           is_local);
    catch_up();
    cut_off_leader();
    CAF_CHECK_EQUAL(seen_by("GetItem", get_x), "old");
    store.inject = nullptr;
  }
}

CAF_TEST(a node describes its own changes while its replica lags) {
  change("UpdateTable", with(plain, {{"DeletionProtectionEnabled", true}}),
         true);
  CAF_CHECK(ok("DescribeTable", plain)["Table"]["DeletionProtectionEnabled"]
            == true);
  change("UpdateTable", with(plain, {{"DeletionProtectionEnabled", false}}),
         true);
  change("DeleteTable", plain, true);
  CAF_CHECK_EQUAL(error_type(call("DescribeTable", plain)),
                  "ResourceNotFoundException");
}

CAF_TEST(what a replica lacks is not reported as missing) {
  change("CreateTable", R"({
    "TableName": "young", "BillingMode": "PAY_PER_REQUEST",
    "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}],
    "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}]})"_json,
         false);
  change("UpdateTable", R"({"TableName": "plain",
    "AttributeDefinitions": [{"AttributeName": "v", "AttributeType": "S"}],
    "GlobalSecondaryIndexUpdates": [{"Create": {"IndexName": "by_v",
      "KeySchema": [{"AttributeName": "v", "KeyType": "HASH"}],
      "Projection": {"ProjectionType": "ALL"}}}]})"_json,
         false);
  CAF_CHECK_EQUAL(ok("ListTables", json::object())["TableNames"].size(), 3u);
  CAF_CHECK_EQUAL(error_type(call("DescribeTable", {{"TableName", "young"}})),
                  "");
  CAF_CHECK_EQUAL(error_type(call("Query", with(query("by_v", "v"), plain))),
                  "");
  cut_off_leader();
  CAF_CHECK_EQUAL(error_type(call("DescribeTable", {{"TableName", "absent"}})),
                  "InternalServerError");
}

CAF_TEST(only the leader takes a known revision back) {
  covey::core::dynamodb::known_revisions known;
  CAF_CHECK(known.note("a", {1, 5}, {}));
  // This reply was overtaken by the one before.
  CAF_CHECK(!known.note("a", {1, 4}, {}));
  CAF_CHECK(known.note("a", {1, 2}, {1, 5}));
  for (size_t i = 0; i < known.max_names; ++i) {
    CAF_REQUIRE_EQUAL(known.of("a").number, 2U);
    known.note(std::to_string(i), {2, 1}, {});
  }
  CAF_CHECK_EQUAL(known.of("a").number, 0U);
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
