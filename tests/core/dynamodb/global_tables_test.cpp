// Tables with replicas in several regions.

#define CAF_SUITE dynamodb.global_tables

#include "covey/core/dynamodb/gateway/table_record.hpp"
#include "covey/tests/core/dynamodb/table_fixture.hpp"

namespace global_tables_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

struct fixture : table_fixture {
  fixture() {
    cluster().members.clear();
    for (std::string name : {"east1", "east2", "west1", "north1"}) {
      cluster().members.push_back(make_member(name));
      name.pop_back();
      cluster().members.back().data_centre = name;
    }
    replicate("east:2,north:1,west:1");
    who.region = "east";
    create("items");
  }

  epoch& cluster() {
    return store.cluster ? *store.cluster
                         : store.cluster.emplace(store.keys.now);
  }
  static replication_spec spec(const char* text) {
    return parse_replication(text).value_or(replication_spec{});
  }
  void replicate(const char* text) {
    cluster().keyspaces.front().replication = spec(text);
  }

  static json request(const char* action,
                      std::initializer_list<const char*> regions,
                      const char* more = "{}") {
    auto result = request_for("items", more);
    for (const auto* region : regions) {
      json element;
      element[action]["RegionName"] = region;
      result["ReplicaUpdates"].push_back(element);
    }
    return result;
  }
  bool is_refused(const json& update, std::string_view text) {
    auto message = message_of("UpdateTable", update);
    CAF_MESSAGE(message);
    return message.find(text) != std::string::npos;
  }

  /// Such as "north ACTIVE, west CREATING".
  std::string replicas_seen_in(const std::string& region) {
    auto own = std::exchange(who.region, region);
    std::string result;
    for (const auto& x : describe("items").value("Replicas", json::array()))
      result += (result.empty() ? "" : ", ") + x.value("RegionName", "") + ' '
                + x.value("ReplicaStatus", "");
    who.region = own;
    return result;
  }

  void tag(const char* key, const char* value) {
    auto tags = json::array({{{"Key", key}, {"Value", value}}});
    ok("TagResource",
       {{"ResourceArn", describe("items")["TableArn"]}, {"Tags", tags}});
  }
  /// Such as "a=1 b=2 ".
  std::string tags_seen_in(const std::string& region) {
    auto own = std::exchange(who.region, region);
    auto reply = ok("ListTagsOfResource",
                    {{"ResourceArn", describe("items")["TableArn"]}});
    std::string result;
    for (const auto& x : reply["Tags"])
      result += x.value("Key", "") + '=' + x.value("Value", "") + ' ';
    who.region = own;
    return result;
  }

  bool is_seen_in(const std::string& region) {
    auto own = std::exchange(who.region, region);
    auto outcome = error_of("Scan", items);
    CAF_CHECK_EQUAL(error_of("DescribeTable", items), outcome);
    CAF_CHECK_EQUAL(ok("ListTables", json::object())["TableNames"].size(),
                    outcome == "accepted" ? 1U : 0U);
    who.region = own;
    return outcome == "accepted";
  }

  const json items{{"TableName", "items"}};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(global_tables_tests, fixture)

CAF_TEST(each region sees the replicas of the others) {
  auto ordinary = describe("items");
  auto updated = ok("UpdateTable", request("Create", {"west", "north"}, R"({
    "MultiRegionConsistency": "STRONG"})"))["TableDescription"];
  CAF_CHECK(updated["TableStatus"] == "UPDATING");
  CAF_CHECK(updated["GlobalTableVersion"] == "2019.11.21");
  CAF_CHECK(updated["MultiRegionConsistency"] == "STRONG");
  restart();
  CAF_CHECK_EQUAL(replicas_seen_in("east"), "north ACTIVE, west ACTIVE");
  CAF_CHECK_EQUAL(replicas_seen_in("west"), "east ACTIVE, north ACTIVE");
  CAF_CHECK_EQUAL(error_of("DeleteTable", items), "ValidationException");
  ok("UpdateTable", request("Delete", {"west"}));
  CAF_CHECK_EQUAL(replicas_seen_in("east"), "north ACTIVE");
  ok("UpdateTable", request("Delete", {"north"}));
  CAF_CHECK(!is_seen_in("west"));
  CAF_CHECK(describe("items") == ordinary);
  ok("DeleteTable", items);
}

CAF_TEST(no operation reaches the table of another region) {
  auto table = update("items", R"({"StreamSpecification":
    {"StreamEnabled": true, "StreamViewType": "KEYS_ONLY"}})");
  auto item = request_for("items", R"({"Item": {"p": {"S": "x"}}})");
  auto key = request_for("items", R"({"Key": {"p": {"S": "x"}}})");
  json statement{{"Statement", "DELETE FROM items WHERE p = 'x'"}};
  json resource{{"ResourceArn", table["TableArn"]},
                {"Tags", R"([{"Key": "k", "Value": "v"}])"_json}};
  json stream{{"StreamArn", table["LatestStreamArn"]}};
  ok("PutItem", item);
  auto start = stream;
  start["ShardId"]
    = ok("DescribeStream", stream)["StreamDescription"]["Shards"][0]["ShardId"];
  start["ShardIteratorType"] = "TRIM_HORIZON";
  auto iterator = ok("GetShardIterator", start);
  json batch;
  batch["RequestItems"]["items"]["Keys"].push_back(key["Key"]);
  auto list_of = [](const char* name, const json& x) {
    return json{{name, json::array({x})}};
  };
  who.region = "west";
  for (const auto& [operation, body] :
       std::vector<std::pair<std::string, json>>{
         {"GetItem", key},
         {"PutItem", item},
         {"DeleteItem", key},
         {"Scan", items},
         {"BatchGetItem", batch},
         {"TransactGetItems", list_of("TransactItems", {{"Get", key}})},
         {"TransactWriteItems", list_of("TransactItems", {{"Delete", key}})},
         {"ExecuteStatement", statement},
         {"ExecuteTransaction", list_of("TransactStatements", statement)},
         {"DescribeTable", items},
         {"DeleteTable", items},
         {"UpdateTable", request("Create", {"north"})},
         {"TagResource", resource},
         {"ListTagsOfResource", {{"ResourceArn", table["TableArn"]}}},
         {"ListStreams", items},
         {"DescribeStream", stream},
         {"GetShardIterator", start},
         {"GetRecords", iterator}})
    CAF_CHECK_EQUAL(operation + ' ' + error_of(operation, body),
                    operation + " ResourceNotFoundException");
  CAF_CHECK(
    ok("BatchExecuteStatement",
       list_of("Statements", statement))["Responses"][0]["Error"]["Code"]
    == "ResourceNotFound");
  CAF_CHECK(ok("ListStreams", json::object())["Streams"].empty());
  CAF_CHECK(message_of("CreateTable", table_request("items"))
              .find("items exists in east")
            != std::string::npos);
  who.region = "east";
  CAF_CHECK(ok("GetItem", key).contains("Item"));
}

CAF_TEST(a table moves with its replicas) {
  CAF_CHECK(!is_seen_in("west") && is_seen_in("elsewhere"));
  ok("UpdateTable", request("Create", {"west"}));
  CAF_CHECK(is_seen_in("east") && is_seen_in("west") && !is_seen_in("north"));
  // Another worker, whose cache nothing updates.
  dynamodb::service other{store};
  auto item = request_for("items", R"({"Item": {"p": {"S": "x"}}})");
  CAF_CHECK_EQUAL(error_type(wait_for(begin(other, "PutItem", item))), "");
  who.region = "west";
  ok("UpdateTable", request("Delete", {"east"}));
  CAF_CHECK(!is_seen_in("east") && is_seen_in("west"));
  who.region = "east";
  CAF_CHECK_EQUAL(error_type(wait_for(begin(other, "PutItem", item))),
                  "ResourceNotFoundException");
}

CAF_TEST(a table that exists in all regions stays so) {
  ok("DeleteTable", items);
  auto own = std::exchange(who.region, "unknown");
  create("items");
  who.region = own;
  ok("UpdateTable", request("Create", {"west"}));
  CAF_CHECK(is_seen_in("north"));
  ok("UpdateTable", request("Delete", {"west"}));
  CAF_CHECK(is_seen_in("west"));
}

CAF_TEST(an unsigned request belongs to no region) {
  who.has_region = false;
  CAF_CHECK(is_seen_in("west"));
  ok("DeleteTable", items);
  create("items");
  who.has_region = true;
  CAF_CHECK(is_seen_in("west"));
}

CAF_TEST(a table outlasts the data centre of its region) {
  for (auto& x : cluster().members)
    if (x.data_centre == "east")
      x.state = member_state::removed;
  CAF_CHECK(is_seen_in("west"));
}

CAF_TEST(a page of names skips the tables of other regions) {
  for (int i = 100; i < 250; ++i) {
    who.region = i % 70 == 0 ? "west" : "east";
    create(std::to_string(i));
  }
  who.region = "west";
  CAF_CHECK(ok("ListTables", {{"Limit", 1}}) == R"({
    "TableNames": ["140"], "LastEvaluatedTableName": "140"})"_json);
  CAF_CHECK(ok("ListTables", {{"Limit", 1}, {"ExclusiveStartTableName", "140"}})
            == R"({"TableNames": ["210"]})"_json);
}

CAF_TEST(a signature need not name a data centre) {
  ok("DeleteTable", items);
  who.region = "us-east-1";
  auto table = create("items", R"({
    "ReplicaUpdates": [{"Create": {"RegionName": "west"}}]})");
  CAF_CHECK(!table.contains("MultiRegionConsistency"));
  CAF_CHECK_EQUAL(replicas_seen_in("us-east-1"), "west ACTIVE");
  CAF_CHECK_EQUAL(replicas_seen_in("west"), "");
}

CAF_TEST(the error for a missing region names the command) {
  replicate("east:2");
  CAF_CHECK(is_refused(request("Create", {"west", "north"}),
                       "to north, west; run 'covey keyspace alter default "
                       "--replication east:2,north:1,west:1'"));
  replicate("2");
  CAF_CHECK(is_refused(request("Create", {"west"}), "east:1,north:1,west:1'"));
  replicate("4");
  CAF_CHECK(is_refused(request("Create", {"west", "south"}),
                       "node.data-centre is south, and then run 'covey "
                       "keyspace alter default --replication "
                       "east:2,north:1,south:1,west:1'"));
  auto other = cluster().keyspaces.front();
  other.name = "other";
  cluster().keyspaces.push_back(other);
  CAF_CHECK(is_refused(request("Create", {"south"}),
                       " --together', which also changes other"));
  CAF_CHECK_EQUAL(replicas_seen_in("east"), "");
  ok("UpdateTable", request("Create", {"west"}));
}

CAF_TEST(the status of a replica follows the keyspace) {
  replicate("east:2");
  auto group = id_of_group(group_of(cluster().keyspaces.front()));
  cluster().changes.push_back({change_kind::replication,
                               group,
                               {},
                               0,
                               cluster().id,
                               spec("east:2,west:1")});
  ok("UpdateTable", request("Create", {"west"}));
  CAF_CHECK_EQUAL(replicas_seen_in("east"), "west CREATING");
  cluster() = target_of(cluster());
  CAF_CHECK_EQUAL(replicas_seen_in("east"), "west ACTIVE");
  replicate("east:2");
  CAF_CHECK_EQUAL(replicas_seen_in("east"), "west REGION_DISABLED");
  ok("UpdateTable", request("Delete", {"west"}));
}

CAF_TEST(a witness belongs to a strongly consistent table) {
  auto create_both = request("Create", {"west"}, R"({
    "GlobalTableWitnessUpdates": [{"Create": {"RegionName": "north"}}]})");
  CAF_CHECK(is_refused(create_both, "set to STRONG"));
  create_both["MultiRegionConsistency"] = "STRONG";
  ok("UpdateTable", create_both);
  CAF_CHECK(describe("items")["GlobalTableWitnesses"] == R"([
    {"RegionName": "north", "WitnessStatus": "ACTIVE"}])"_json);
  CAF_CHECK(is_refused(request("Create", {"north"}), "already exists"));
  CAF_CHECK(is_refused(request("Delete", {"west"}), "witness needs a replica"));
  ok("UpdateTable", request("Delete", {"west"}, R"({
    "GlobalTableWitnessUpdates": [{"Delete": {"RegionName": "north"}}]})"));
  CAF_CHECK(!describe("items").contains("GlobalTableWitnesses"));
}

CAF_TEST(invalid actions are refused) {
  ok("UpdateTable", request("Create", {"west"}));
  for (const auto& [update, text] : {
         std::pair{request("Create", {"west"}), "already exists"},
         {request("Create", {"east"}), "the local region"},
         {request("Create", {"north", "north"}), "one action is allowed"},
         {request("Create", {""}), "regionName"},
         {request("Update", {"north"}), "was not found"},
         {request("Delete", {"north"}), "was not found"},
         {request("Rename", {"north"}), "Rename is not supported"},
         {request_for("items", R"({"ReplicaUpdates": []})"), "length"},
         {request("", {}, R"({"MultiRegionConsistency": "STRONG"})"), "Create"},
         {request("Create", {"north"},
                  R"({"MultiRegionConsistency": "STRONG"})"),
          "existing global table"},
       })
    CAF_CHECK(is_refused(update, text));
  CAF_CHECK_EQUAL(replicas_seen_in("east"), "west ACTIVE");
}

CAF_TEST(a region has its own overrides and deletion protection) {
  update("items", R"({"DeletionProtectionEnabled": true, "ReplicaUpdates": [
    {"Create": {"RegionName": "west", "KMSMasterKeyId": "arn:key"}}]})");
  auto table = update("items", R"({"ReplicaUpdates": [{"Update": {
    "RegionName": "west", "TableClassOverride": "STANDARD",
    "OnDemandThroughputOverride": {"MaxReadRequestUnits": 7}}}]})");
  CAF_CHECK(table["Replicas"] == R"([{
    "RegionName": "west", "ReplicaStatus": "ACTIVE",
    "KMSMasterKeyId": "arn:key",
    "ReplicaTableClassSummary": {"TableClass": "STANDARD"},
    "OnDemandThroughputOverride": {"MaxReadRequestUnits": 7}}])"_json);
  who.region = "west";
  table = update("items", R"({"DeletionProtectionEnabled": false})");
  CAF_CHECK(table["SSEDescription"]["KMSMasterKeyArn"] == "arn:key");
  CAF_CHECK(table["DeletionProtectionEnabled"] == false);
  CAF_CHECK(is_refused(request("Delete", {"east"}), "is protected"));
  who.region = "east";
  ok("UpdateTable", request("Delete", {"west"}));
  CAF_CHECK(describe("items")["DeletionProtectionEnabled"] == true);
}

CAF_TEST(protection from a region without a replica holds in the others) {
  ok("DeleteTable", items);
  who.region = "elsewhere";
  create("items");
  update("items", R"({"DeletionProtectionEnabled": true})");
  ok("UpdateTable", request("Create", {"west"}));
  who.region = "west";
  CAF_CHECK(
    message_of("DeleteTable", request_for("items", "{}")).find("protected")
    != std::string::npos);
  update("items", R"({"DeletionProtectionEnabled": false})");
  ok("DeleteTable", request_for("items", "{}"));
}

CAF_TEST(protection outlasts the removal of the other replicas) {
  ok("UpdateTable", request("Create", {"west"}));
  who.region = "elsewhere";
  update("items", R"({"DeletionProtectionEnabled": true})");
  who.region = "east";
  ok("UpdateTable", request("Delete", {"west"}));
  CAF_CHECK(describe("items")["DeletionProtectionEnabled"] == true);
}

CAF_TEST(an update in a region replaces its override) {
  update("items", R"({"ReplicaUpdates": [{"Create": {"RegionName": "west",
    "TableClassOverride": "STANDARD_INFREQUENT_ACCESS"}}]})");
  who.region = "west";
  update("items", R"({"TableClass": "STANDARD"})");
  CAF_CHECK(describe("items").dump().find("INFREQUENT") == std::string::npos);
}

CAF_TEST(a region returns from its own key to the default) {
  update("items", R"({"ReplicaUpdates": [
    {"Create": {"RegionName": "west", "KMSMasterKeyId": "arn:key"}}]})");
  who.region = "west";
  update("items", R"({"SSESpecification": {"Enabled": false}})");
  CAF_CHECK(!describe("items").contains("SSEDescription"));
}

CAF_TEST(the key of a replica needs encrypted disks) {
  store.is_encrypted = false;
  auto create = request("Create", {"west"});
  create["ReplicaUpdates"][0]["Create"]["KMSMasterKeyId"] = "arn:key";
  CAF_CHECK(is_refused(create, "dynamodb.encrypted-disks"));
}

CAF_TEST(a key belongs to the region that sets it) {
  ok("UpdateTable", request("Create", {"west"}));
  auto table = update("items", R"({"SSESpecification": {
    "Enabled": true, "SSEType": "KMS", "KMSMasterKeyId": "arn:east"}})");
  CAF_CHECK(table["SSEDescription"]["KMSMasterKeyArn"] == "arn:east");
  who.region = "west";
  CAF_CHECK(describe("items")["SSEDescription"]
            == R"({"Status": "ENABLED", "SSEType": "KMS"})"_json);
}

CAF_TEST(a region sees its own read units until it changes those of the table) {
  update("items", R"({"ReplicaUpdates": [{"Create": {"RegionName": "west",
    "OnDemandThroughputOverride": {"MaxReadRequestUnits": 7}}}]})");
  CAF_CHECK(!describe("items").contains("OnDemandThroughput"));
  who.region = "west";
  CAF_CHECK(describe("items")["OnDemandThroughput"]["MaxReadRequestUnits"]
            == 7);
  auto table
    = update("items", R"({"OnDemandThroughput": {"MaxReadRequestUnits": 9}})");
  CAF_CHECK(table["OnDemandThroughput"]["MaxReadRequestUnits"] == 9);
}

CAF_TEST(a region has its own tags except those that configure the table) {
  tag("team", "a");
  ok("UpdateTable", request("Create", {"west"}));
  CAF_CHECK_EQUAL(tags_seen_in("west"), "");
  who.region = "west";
  tag("team", "b");
  tag("covey:stream-shards", "2");
  restart();
  CAF_CHECK_EQUAL(tags_seen_in("east"), "covey:stream-shards=2 team=a ");
  CAF_CHECK_EQUAL(tags_seen_in("west"), "covey:stream-shards=2 team=b ");
  ok("UpdateTable", request("Delete", {"east"}));
  CAF_CHECK_EQUAL(tags_seen_in("west"), "covey:stream-shards=2 team=b ");
}

CAF_TEST(only a valid name of a region is put into a command) {
  CAF_CHECK(is_refused(request("Create", {"x'; ls"}), "name of a data centre"));
}

CAF_TEST(the replicas follow all that release 0.4 reads of a record) {
  dynamodb::table_record x{"items"};
  auto ordinary = encode(x);
  x.replicas = "regions";
  CAF_CHECK_EQUAL(encode(x).substr(0, ordinary.size()), ordinary);
  CAF_CHECK_EQUAL(dynamodb::decode_table_record(encode(x)).replicas, "regions");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace global_tables_test
