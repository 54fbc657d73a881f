// Tables, their tags and their settings.

#define CAF_SUITE dynamodb.table_operations

#include "covey/core/dynamodb/api/tables/table_creation.hpp"
#include "covey/core/dynamodb/api/tables/table_tags.hpp"
#include "covey/tests/core/dynamodb/refusal.hpp"
#include "covey/tests/core/dynamodb/table_fixture.hpp"

namespace table_operations_test {

using namespace covey::core::dynamodb;
using covey::core::test::table_fixture;
using covey::test::refusal_of;
using nlohmann::json;

constexpr auto provisioned = R"({"BillingMode": null,
  "ProvisionedThroughput": {"ReadCapacityUnits": 5, "WriteCapacityUnits": 7}})";

/// Each letter names an attribute. A capital is a partition attribute.
json index_of(const std::string& name, std::string_view keys) {
  json result{{"IndexName", name}, {"Projection", {{"ProjectionType", "ALL"}}}};
  for (auto x : keys)
    result["KeySchema"].push_back(
      {{"AttributeName", std::string{static_cast<char>(x | 0x20)}},
       {"KeyType", x < 'a' ? "HASH" : "RANGE"}});
  return result;
}

json definitions_of(std::string_view names, const char* type = "S") {
  auto result = json::array();
  for (auto x : names)
    result.push_back(
      {{"AttributeName", std::string{x}}, {"AttributeType", type}});
  return result;
}

json indexed_table(std::string_view attributes, std::string_view keys) {
  auto result = table_fixture::table_request("orders");
  result["AttributeDefinitions"] = definitions_of(attributes);
  result["GlobalSecondaryIndexes"].push_back(index_of("first", keys));
  return result;
}

json index_action(const char* action, const json& argument) {
  json result{{"TableName", "orders"},
              {"AttributeDefinitions", definitions_of("g")}};
  result["GlobalSecondaryIndexUpdates"][0][action] = argument;
  return result;
}

json tag_request(const std::string& key, const std::string& value) {
  json result{
    {"ResourceArn", "arn:aws-cn:dynamodb:elsewhere:123:table/orders"}};
  result["Tags"].push_back({{"Key", key}, {"Value", value}});
  return result;
}

bool contains(const std::string& text, std::string_view part) {
  if (text.find(part) != std::string::npos)
    return true;
  CAF_MESSAGE("the text is: " << text);
  return false;
}

CAF_TEST_FIXTURE_SCOPE(table_operation_tests, table_fixture)

CAF_TEST(a table is creating and then active and then deleting) {
  auto created = create("orders");
  CAF_CHECK(created["TableStatus"] == "CREATING");
  CAF_CHECK(contains(created["TableArn"], ":000000000000:table/orders"));
  auto table = describe(created["TableArn"]);
  CAF_CHECK(table["TableStatus"] == "ACTIVE");
  CAF_CHECK(table["TableId"] == created["TableId"]);
  CAF_CHECK(table["WarmThroughput"] == R"({"Status": "ACTIVE",
    "ReadUnitsPerSecond": 12000, "WriteUnitsPerSecond": 4000})"_json);
  CAF_CHECK_EQUAL(error_of("CreateTable", table_request("orders")),
                  "ResourceInUseException");
  json name{{"TableName", "orders"}};
  CAF_CHECK(ok("DeleteTable", name)["TableDescription"]["TableStatus"]
            == "DELETING");
  CAF_CHECK_EQUAL(message_of("DescribeTable", name),
                  "Requested resource not found: Table: orders not found");
  CAF_CHECK(create("orders")["TableId"] != created["TableId"]);
}

CAF_TEST(an invalid table is refused with the reason) {
  const std::pair<const char*, const char*> cases[] = {
    {R"({"TableName": null})", "'TableName' is required"},
    {R"({"KeySchema": []})", "Value '[]' at 'keySchema'"},
    {R"({"KeySchema": [{}]})", "2 validation errors detected"},
    {R"({"KeySchema": [{"AttributeName": "q", "KeyType": "HASH"}]})",
     "Keys: [q], AttributeDefinitions: [p]"},
    {R"({"KeySchema": [{"AttributeName": "p", "KeyType": "RANGE"}]})",
     "is not a HASH key"},
    {R"({"AttributeDefinitions": []})", "have no definition"},
    {R"({"BillingMode": null})", "must both be specified"},
    {R"({"GlobalSecondaryIndexes": []})", "is empty"},
    {R"({"StreamSpecification": {"StreamEnabled": true}})",
     "UpdateViewType is required"},
    {R"({"OnDemandThroughput": {"MaxReadRequestUnits": 0}})",
     "outside of valid range"},
    {R"({"WarmThroughput": {"ReadUnitsPerSecond": 9}})", "initial throughput"},
    {R"({"SSESpecification": {"SSEType": "KMS"}})", "if Enabled is false"},
    {R"({"TableClass": "COLD"})", "Invalid table-class"},
    {R"({"ResourcePolicy": "{}"})", "ResourcePolicy is not supported"},
    {R"({"Tags": [{"Key": "aws:x", "Value": ""}]})", "prefixed with aws:"},
  };
  for (const auto& [changes, reason] : cases)
    CAF_CHECK(contains(
      message_of("CreateTable", table_request("orders", changes)), reason));
  auto huge = table_request("orders");
  huge["KeySchema"] = std::vector<json>(10'000, json::object());
  CAF_CHECK_LESS(message_of("CreateTable", huge).size(), 200u);
  CAF_CHECK(ok("ListTables", json::object())["TableNames"].empty());
}

CAF_TEST(a global index has up to four partition and four sort attributes) {
  auto refusal = [this](std::string_view attributes, std::string_view keys) {
    return message_of("CreateTable", indexed_table(attributes, keys));
  };
  CAF_CHECK(contains(refusal("pabcde", "ABCDE"), "number of HASH key"));
  CAF_CHECK(contains(refusal("pabcde", "Pabcde"), "number of RANGE key"));
  CAF_CHECK(contains(refusal("pab", "AbP"), "must precede"));
  CAF_CHECK(contains(refusal("pab", "ABa"), "with the same name"));
  CAF_CHECK(contains(refusal("pab", "A"), "are not used"));
  auto request = indexed_table("abcdefgp", "DCBAefgp");
  ok("CreateTable", request);
  auto table = describe("orders");
  CAF_CHECK(table["AttributeDefinitions"] == request["AttributeDefinitions"]);
  CAF_CHECK(table["GlobalSecondaryIndexes"][0]["KeySchema"]
            == request["GlobalSecondaryIndexes"][0]["KeySchema"]);
}

CAF_TEST(an index brings its attribute definitions and takes them away) {
  create("orders");
  auto creation = index_action("Create", index_of("by_g", "G"));
  auto table = ok("UpdateTable", creation)["TableDescription"];
  CAF_CHECK(table["GlobalSecondaryIndexes"][0]["IndexStatus"] == "CREATING");
  pass(10'000);
  table = describe("orders");
  CAF_CHECK(table["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE");
  CAF_CHECK(table["AttributeDefinitions"] == definitions_of("gp"));
  CAF_CHECK(contains(message_of("UpdateTable", creation), "already exists"));
  creation = index_action("Create", index_of("other", "G"));
  creation["AttributeDefinitions"] = definitions_of("g", "N");
  CAF_CHECK(contains(message_of("UpdateTable", creation), "redefined"));
  auto deletion = index_action("Delete", {{"IndexName", "by_g"}});
  table = ok("UpdateTable", deletion)["TableDescription"];
  CAF_CHECK(table["GlobalSecondaryIndexes"][0]["IndexStatus"] == "DELETING");
  table = describe("orders");
  CAF_CHECK(!table.contains("GlobalSecondaryIndexes"));
  CAF_CHECK(table["AttributeDefinitions"] == definitions_of("p"));
  CAF_CHECK_EQUAL(error_of("UpdateTable", deletion),
                  "ResourceNotFoundException");
}

CAF_TEST(a table has at most twenty global indexes) {
  create("orders");
  for (int i = 0; i <= 20; ++i)
    CAF_CHECK_EQUAL(
      error_of(
        "UpdateTable",
        index_action("Create", index_of("by_" + std::to_string(i), "G"))),
      i < 20 ? "accepted" : "LimitExceededException");
}

CAF_TEST(provisioned throughput must change and counts its decreases) {
  create("orders", provisioned);
  CAF_CHECK(
    contains(message_of("UpdateTable", request_for("orders", provisioned)),
             "will not change"));
  auto table = update("orders", R"({"ProvisionedThroughput":
    {"ReadCapacityUnits": 9, "WriteCapacityUnits": 2}})");
  CAF_CHECK(table["ProvisionedThroughput"]["ReadCapacityUnits"] == 5);
  CAF_CHECK(describe("orders")["ProvisionedThroughput"]["ReadCapacityUnits"]
            == 9);
  CAF_CHECK(table["ProvisionedThroughput"]["NumberOfDecreasesToday"] == 1);
  CAF_CHECK(table["WarmThroughput"]["WriteUnitsPerSecond"] == 7);
  CAF_CHECK(!table.contains("BillingModeSummary"));
}

CAF_TEST(the billing mode applies to every global index) {
  ok("CreateTable", indexed_table("pg", "G"));
  auto request = request_for("orders", provisioned);
  CAF_CHECK(contains(message_of("UpdateTable", request), "Neither"));
  request["BillingMode"] = "PROVISIONED";
  CAF_CHECK(contains(message_of("UpdateTable", request), "for index: first"));
  request["GlobalSecondaryIndexUpdates"][0]["Update"]
    = {{"IndexName", "first"},
       {"ProvisionedThroughput", request["ProvisionedThroughput"]}};
  auto units_of = [](const json& table) {
    return table.at("GlobalSecondaryIndexes")
      .at(0)
      .at("ProvisionedThroughput")
      .at("WriteCapacityUnits");
  };
  CAF_CHECK(units_of(ok("UpdateTable", request)["TableDescription"]) == 7);
  CAF_CHECK(units_of(update("orders", R"({"BillingMode": "PAY_PER_REQUEST"})"))
            == 0);
}

CAF_TEST(encryption needs disks that are declared encrypted) {
  const char* encrypted = R"({"SSESpecification": {"Enabled": true}})";
  create("orders", encrypted);
  CAF_CHECK(describe("orders")["SSEDescription"]["Status"] == "ENABLED");
  store.is_encrypted = false;
  CAF_CHECK(!describe("orders").contains("SSEDescription"));
  CAF_CHECK(message_of("UpdateTable", request_for("orders", encrypted))
              .find("dynamodb.encrypted-disks")
            != std::string::npos);
  update("orders", R"({"SSESpecification": {"Enabled": false}})");
}

CAF_TEST(settings without an effect are returned as they were given) {
  create("orders", R"({"TableClass": "STANDARD_INFREQUENT_ACCESS",
    "OnDemandThroughput": {"MaxReadRequestUnits": 10},
    "SSESpecification": {"Enabled": true, "SSEType": "KMS", "KMSMasterKeyId": "arn:k"}})");
  update("orders", R"({"OnDemandThroughput": {"MaxWriteRequestUnits": -1}})");
  update("orders", R"({"WarmThroughput": {"WriteUnitsPerSecond": 5000}})");
  auto table = describe("orders");
  CAF_CHECK(table["TableClassSummary"]["TableClass"]
            == "STANDARD_INFREQUENT_ACCESS");
  CAF_CHECK(table["SSEDescription"]["KMSMasterKeyArn"] == "arn:k");
  CAF_CHECK(table["WarmThroughput"]["WriteUnitsPerSecond"] == 5000);
  CAF_CHECK(
    table["OnDemandThroughput"]
    == R"({"MaxReadRequestUnits": 10, "MaxWriteRequestUnits": -1})"_json);
  CAF_CHECK(!update("orders", R"({"SSESpecification": {"Enabled": false}})")
               .contains("SSEDescription"));
}

CAF_TEST(a protected table cannot be deleted) {
  create("orders", R"({"DeletionProtectionEnabled": true})");
  json name{{"TableName", "orders"}};
  CAF_CHECK(contains(message_of("DeleteTable", name), "protected"));
  update("orders", R"({"DeletionProtectionEnabled": false})");
  ok("DeleteTable", name);
}

CAF_TEST(tables are listed in pages) {
  for (const auto* name : {"ccc", "aaa", "bbb"})
    create(name);
  CAF_CHECK(
    call("ListTables", {{"Limit", 2}})
    == R"({"TableNames": ["aaa", "bbb"], "LastEvaluatedTableName": "bbb"})"_json);
  CAF_CHECK(
    call("ListTables", {{"Limit", 1}, {"ExclusiveStartTableName", "bbb"}})
    == R"({"TableNames": ["ccc"]})"_json);
}

CAF_TEST(any right shows a table and only admin changes it) {
  create("hidden");
  create("orders");
  allow_only("orders", table_right::write);
  CAF_CHECK(call("ListTables", {{"Limit", 1}})
            == R"({"TableNames": ["orders"]})"_json);
  describe("orders");
  const auto* denied = "AccessDeniedException";
  for (const auto* name : {"hidden", "absent"})
    CAF_CHECK_EQUAL(error_of("DescribeTable", {{"TableName", name}}), denied);
  CAF_CHECK_EQUAL(error_of("CreateTable", table_request("other")), denied);
  CAF_CHECK_EQUAL(error_of("DeleteTable", {{"TableName", "orders"}}), denied);
  CAF_CHECK_EQUAL(error_of("TagResource", tag_request("k", "v")), denied);
  allow_only("orders", table_right::admin);
  ok("DeleteTable", {{"TableName", "orders"}});
}

CAF_TEST(tags are replaced and removed and limited to fifty) {
  CAF_CHECK_EQUAL(error_of("TagResource", tag_request("k", "v")),
                  "ResourceNotFoundException");
  json table{{"ResourceArn", create("orders")["TableArn"]}};
  ok("TagResource", tag_request("k", "v"));
  ok("TagResource", tag_request("k", ""));
  CAF_CHECK(call("ListTagsOfResource", table)["Tags"]
            == R"([{"Key": "k", "Value": ""}])"_json);
  for (int i = 1; i <= 50; ++i)
    CAF_CHECK_EQUAL(
      error_of("TagResource", tag_request(std::to_string(i), "v")),
      i < 50 ? "accepted" : "ValidationException");
  table["TagKeys"] = json::array({"k", "absent"});
  ok("UntagResource", table);
  table.erase("TagKeys");
  CAF_CHECK_EQUAL(call("ListTagsOfResource", table)["Tags"].size(), 49u);
}

CAF_TEST(the tags of covey are validated) {
  create("orders");
  for (const auto& tag : {tag_request("covey:stream-shards", "0"),
                          tag_request("covey:stream-shards", "65"),
                          tag_request("covey:stream-mb", "0"),
                          tag_request("covey:stream-retention-s", "86401"),
                          tag_request("covey:synchronous-indexes", "yes"),
                          tag_request("covey:synchronous", "true")})
    CAF_CHECK_EQUAL(error_of("TagResource", tag), "ValidationException");
}

CAF_TEST(a tag makes indexes synchronous until it is removed) {
  json_document document;
  auto request = table_request("orders", R"({"Tags":
    [{"Key": "covey:synchronous-indexes", "Value": "true"}]})")
                   .dump();
  auto table = read_new_table(document.parse(request), 1);
  CAF_CHECK(table.schema.has_synchronous_indexes);
  change_tags(table, {}, {"covey:synchronous-indexes"});
  CAF_CHECK(!table.schema.has_synchronous_indexes);
}

CAF_TEST(truncated settings are an internal error) {
  table_settings settings;
  settings.tags["k"] = "v";
  settings.index_throughput["first"].on_demand = {-1, 5};
  auto bytes = encode(settings);
  CAF_CHECK(encode(decode_table_settings(bytes)) == bytes);
  for (size_t size = 1; size < bytes.size(); ++size)
    CAF_CHECK(contains(refusal_of([&] {
                         decode_table_settings(bytes.substr(0, size));
                       }),
                       "InternalServerError"));
}

CAF_TEST(ttl has one attribute at a time) {
  create("orders");
  auto set = [this](const char* attribute, bool enabled) {
    return message_of("UpdateTimeToLive",
                      {{"TableName", "orders"},
                       {"TimeToLiveSpecification",
                        {{"AttributeName", attribute}, {"Enabled", enabled}}}});
  };
  auto state = [this] {
    pass(10'000);
    return call("DescribeTimeToLive",
                {{"TableName", "orders"}})["TimeToLiveDescription"];
  };
  CAF_CHECK_EQUAL(set("t", false), "TimeToLive is already disabled");
  CAF_CHECK_EQUAL(set("t", true), "accepted");
  CAF_CHECK(state()
            == R"({"TimeToLiveStatus": "ENABLED", "AttributeName": "t"})"_json);
  CAF_CHECK_EQUAL(set("t", true), "TimeToLive is already enabled");
  CAF_CHECK(contains(set("u", false), "different AttributeName"));
  CAF_CHECK_EQUAL(set("t", false), "accepted");
  CAF_CHECK(state() == R"({"TimeToLiveStatus": "DISABLED"})"_json);
}

CAF_TEST(features that covey lacks are described as off) {
  json arn{{"ResourceArn", create("orders")["TableArn"]}};
  json name{{"TableName", "orders"}};
  auto request = name;
  auto& enabled
    = request["PointInTimeRecoverySpecification"]["PointInTimeRecoveryEnabled"];
  enabled = true;
  CAF_CHECK(
    contains(message_of("UpdateContinuousBackups", request), "covey backup"));
  enabled = false;
  auto backups = ok("UpdateContinuousBackups", request);
  CAF_CHECK(backups == call("DescribeContinuousBackups", name));
  CAF_CHECK(backups.dump().find("ENABLED") == std::string::npos);
  CAF_CHECK(
    call("DescribeContributorInsights", name)["ContributorInsightsStatus"]
    == "DISABLED");
  CAF_CHECK(call("DescribeKinesisStreamingDestination",
                 name)["KinesisDataStreamDestinations"]
            == json::array());
  CAF_CHECK_EQUAL(error_of("GetResourcePolicy", arn),
                  "PolicyNotFoundException");
  CAF_CHECK_EQUAL(ok("DescribeLimits", json::object()).size(), 4u);
}

CAF_TEST(the description of a deleted table has no schema) {
  ok("CreateTable", indexed_table("pg", "G"));
  auto table = ok("DeleteTable", {{"TableName", "orders"}})["TableDescription"];
  for (const auto* name : {"KeySchema", "AttributeDefinitions",
                           "CreationDateTime", "GlobalSecondaryIndexes"})
    CAF_CHECK(!table.contains(name));
}

CAF_TEST(a new table has been on demand since its creation) {
  auto response = begin(*service, "CreateTable", table_request("orders"));
  store.keys.pass(20);
  auto table = wait_for(response)["TableDescription"];
  CAF_CHECK(table["BillingModeSummary"]["LastUpdateToPayPerRequestDateTime"]
            == table["CreationDateTime"]);
}

CAF_TEST(a new index ignores the definitions that it does not use) {
  create("orders");
  auto creation = index_action("Create", index_of("by_g", "G"));
  creation["AttributeDefinitions"] = definitions_of("gp", "N");
  auto table = ok("UpdateTable", creation)["TableDescription"];
  CAF_CHECK(table["AttributeDefinitions"][1] == definitions_of("p")[0]);
}

CAF_TEST(the response to a new tag has no body) {
  create("orders");
  CAF_CHECK(ok("TagResource", tag_request("k", "v")).contains("no body"));
}

CAF_TEST(a missing policy is reported with its arn or its missing table) {
  auto arn = create("orders")["TableArn"].get<std::string>();
  CAF_CHECK(contains(message_of("GetResourcePolicy", {{"ResourceArn", arn}}),
                     "ResourceArn: " + arn));
  CAF_CHECK(
    contains(message_of("GetResourcePolicy", {{"ResourceArn", arn + '2'}}),
             "Table: orders2 not found"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace table_operations_test
