#define CAF_SUITE dynamodb.table_quotas

#include "covey/core/dynamodb/gateway/table_quotas.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"
#include "covey/core/usage/table_tally.hpp"
#include "covey/tests/core/dynamodb/item_fixture.hpp"

namespace table_quotas_test {

using namespace covey::core;

/// Only the table "plain" has quotas.
struct fixture : test::item_fixture, dynamodb::table_quotas {
  fixture() {
    pass(1000);
    store.drop_pending();
    service = std::make_unique<dynamodb::service>(store, this);
    service->start_polling();
  }

  bool admit(const dynamodb::table_record& x) override {
    ++requests;
    return x.name != "plain" || !is_throttled;
  }
  bool is_full(const dynamodb::table_record& x) override {
    return x.name == "plain" && is_at_quota;
  }
  uint64_t stream_budget_bytes() const override {
    return 1'000'000;
  }
  void report_trim(uint32_t) override {
    CAF_ERROR("a stream was trimmed");
  }
  void count_size_rejection(const dynamodb::table_record&) override {
    ++size_rejections;
  }

  static json one(const char* name, const json& x) {
    return {{name, json::array({x})}};
  }
  void check_writes(const std::string& error) {
    json insert{{"Statement", "INSERT INTO plain VALUE {'p': 'a'}"}};
    check_all({{"PutItem", put_a},
               {"UpdateItem", key_a},
               {"BatchWriteItem", {{"RequestItems", one("plain", batch_put)}}},
               {"TransactWriteItems", one("TransactItems", {{"Put", put_a}})},
               {"ExecuteStatement", insert},
               {"ExecuteTransaction", one("TransactStatements", insert)}},
              error);
    CAF_CHECK(
      ok("BatchExecuteStatement", one("Statements", insert))["Responses"][0]
        .contains("Error"));
    auto both = with(one("plain", batch_put),
                     one("indexed", {{"PutRequest", {{"Item", other}}}}));
    CAF_CHECK(ok("BatchWriteItem", {{"RequestItems", both}})["UnprocessedItems"]
              == one("plain", batch_put));
  }
  void check_reads_and_deletes(const std::string& error) {
    check_all(
      {{"GetItem", key_a},
       {"Scan", table},
       {"BatchGetItem", {{"RequestItems", {{"plain", one("Keys", a)}}}}},
       {"TransactGetItems", one("TransactItems", {{"Get", key_a}})},
       {"ExecuteStatement", {{"Statement", "SELECT * FROM plain"}}},
       {"TransactWriteItems", one("TransactItems", {{"Delete", key_a}})},
       {"DeleteItem", key_a}},
      error);
  }
  void check_all(const std::map<std::string, json>& calls,
                 const std::string& error) {
    for (const auto& [name, body] : calls)
      CAF_CHECK_EQUAL(name + error_type(call(name, body)), name + error);
  }

  bool is_throttled = false;
  bool is_at_quota = false;
  int requests = 0;
  int size_rejections = 0;
  json a = typed({{"p", "a"}});
  json other = typed({{"p", "a"}, {"s", 1}});
  json table = {{"TableName", "plain"}};
  json put_a = with(table, {{"Item", a}});
  json key_a = with(table, {{"Key", a}});
  json batch_put = {{"PutRequest", {{"Item", a}}}};
};

CAF_TEST_FIXTURE_SCOPE(table_quotas_tests, fixture)

CAF_TEST(a full table refuses only what adds data to it) {
  put("plain", {{"p", "a"}});
  is_at_quota = true;
  check_reads_and_deletes("");
  check_writes("ItemCollectionSizeLimitExceededException");
  CAF_CHECK_EQUAL(size_rejections, 8);
  CAF_CHECK(refuses("PutItem", put_a, "table plain has reached its size"));
  CAF_CHECK(get("a").is_null());
  ok("DeleteTable", table);
}

CAF_TEST(the retry of an applied write succeeds although the table is full) {
  std::map<std::string, json> calls{
    {"PutItem", put_a},
    {"TransactWriteItems", one("TransactItems", {{"Put", put_a}})}};
  for (auto attempt : {1, 2}) {
    for (const auto& [name, body] : calls)
      CAF_CHECK_EQUAL(error_type(call(name, body, "id", attempt)), "");
    ok("DeleteItem", key_a);
    is_at_quota = true;
  }
}

CAF_TEST(a throttled table refuses all requests for its items) {
  is_throttled = true;
  check_writes("ThrottlingException");
  check_reads_and_deletes("ThrottlingException");
  json keys{{"plain", one("Keys", a)}, {"indexed", one("Keys", other)}};
  CAF_CHECK_EQUAL(
    ok("BatchGetItem", {{"RequestItems", keys}})["Responses"]["indexed"].size(),
    1U);
  ok("DeleteTable", table);
}

CAF_TEST(a batch counts once for each table) {
  json keys{{"plain", one("Keys", a)}, {"indexed", one("Keys", other)}};
  keys["plain"]["Keys"].push_back(typed({{"p", "b"}}));
  ok("BatchGetItem", {{"RequestItems", keys}});
  CAF_CHECK_EQUAL(requests, 2);
}

CAF_TEST(a full table keeps its stream) {
  ok("UpdateTable", with(table, R"({"StreamSpecification":
    {"StreamEnabled": true, "StreamViewType": "NEW_IMAGE"}})"_json));
  for (const auto* key : {"a", "b", "c", "d"})
    put("plain", {{"p", key}, {"v", std::string(300, 'x')}});
  is_at_quota = true;
  pass(10'000);
  CAF_CHECK_EQUAL(service->counters().trimmed_records, 0U);
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(the tally knows the keys of tables) {
  using namespace dynamodb;
  table_schema schema{UINT32_MAX, 1, {{{"p"}}}};
  json_document document;
  auto x = parse_item(document.parse(R"({"p": {"S": "a"}})"));
  auto key = item_key(schema, x);
  table_tally tally;
  for (const auto& row :
       {key, entry_key(schema, {1, "", false, schema.keys}, x),
        entry_key(schema, {2, "", true, schema.keys}, x),
        deliveries_prefix(key), counter_key({schema.id, 3, 0}),
        with_end_offset(stream_record_key(counter_key({schema.id, 3, 0}), 1),
                        9),
        token_key("u", "t"), record_key(schema.id), std::string{"{user:1}"}})
    tally.add_head(row, "", 10);
  tally.add_head(
    name_key("Orders"),
    encode(key_head{value_kind::string, {}, 0, record_key(schema.id)}), 10);
  auto sizes = tally.sizes(100);
  CAF_REQUIRE_EQUAL(sizes.size(), 1U);
  CAF_CHECK(sizes[0].id == schema.id && sizes[0].name == "Orders");
  CAF_CHECK(sizes[0].items == 1 && sizes[0].bytes == 40);
  CAF_CHECK_EQUAL(sizes[0].stream_bytes, 20U);
  // A split has moved the stream.
  CAF_CHECK(tally.sizes(4)[0].bytes == 40
            && tally.size_of_streams(4).bytes == 0);
  CAF_REQUIRE_EQUAL(sizes[0].parts.size(), 3U);
  for (uint32_t part = 0; part < 3; ++part)
    CAF_CHECK(sizes[0].parts[part].part == part
              && sizes[0].parts[part].items == 1);
}

} // namespace table_quotas_test
