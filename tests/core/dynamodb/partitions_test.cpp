// Tables whose items, indexes and streams are in different partitions.

#define CAF_SUITE dynamodb.partitions

#include "covey/core/dynamodb/gateway/catalog.hpp"
#include "covey/core/dynamodb/rows/call_format.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"
#include "covey/tests/core/dynamodb/service_fixture.hpp"
#include "covey/tests/core/random_cases.hpp"

namespace covey::core::test::dynamodb_partitions {

using json = nlohmann::json;
using fault = memory_store::fault;

json text(const std::string& x) {
  return {{"S", x}};
}

json number(int64_t x) {
  return {{"N", std::to_string(x)}};
}

int64_t number_in(const json& x) {
  return std::stoll(x.at("N").get<std::string>());
}

json index_on(const std::string& name) {
  return {{"IndexName", name},
          {"KeySchema", {{{"AttributeName", "colour"}, {"KeyType", "HASH"}}}},
          {"Projection", {{"ProjectionType", "ALL"}}}};
}

json definition_of(const std::string& name) {
  return {{"AttributeName", name}, {"AttributeType", "S"}};
}

/// The table's index is part 1, and its stream part 2.
struct table_fixture : service_fixture {
  table_fixture() {
    create();
  }

  void create() {
    stream
      = ok("CreateTable",
           {{"TableName", "things"},
            {"BillingMode", "PAY_PER_REQUEST"},
            {"KeySchema", {{{"AttributeName", "id"}, {"KeyType", "HASH"}}}},
            {"AttributeDefinitions",
             {definition_of("id"), definition_of("colour")}},
            {"GlobalSecondaryIndexes", {index_on("first")}},
            {"StreamSpecification",
             {{"StreamEnabled", true},
              {"StreamViewType", "NEW_AND_OLD_IMAGES"}}}})
          .at("TableDescription");
    auto counter = dynamodb::catalog_counter_key();
    auto row = store.keys.owner_of(counter).stored.rows.at(
      row_key::head(0, 0, counter));
    table = byte_reader{decode_head(row).value_or(key_head{}).value}.u32();
  }
  void separate_parts() {
    for (dynamodb::part_number part : {1, 2, 3})
      store.keys.split_after(dynamodb::keys_of_part(table, part).first);
  }
  void split_items(uint8_t digit) {
    store.keys.split_after(dynamodb::keys_of_part(table, 0).first
                           + static_cast<char>(0x80 | digit));
  }
  static json increment(int id, const std::string& colour, int amount = 1) {
    return {{"TableName", "things"},
            {"Key", {{"id", text(std::to_string(id))}}},
            {"UpdateExpression", "SET colour = :c ADD n :n"},
            {"ExpressionAttributeValues",
             {{":c", text(colour)}, {":n", number(amount)}}}};
  }
  static json index_creation() {
    return {
      {"TableName", "things"},
      {"AttributeDefinitions", {definition_of("colour")}},
      {"GlobalSecondaryIndexUpdates", {{{"Create", index_on("second")}}}}};
  }
  void add_index() {
    ok("UpdateTable", index_creation());
  }
  void tag_synchronous() {
    ok("TagResource",
       {{"ResourceArn", stream.at("TableArn")},
        {"Tags", {{{"Key", "covey:synchronous-indexes"}, {"Value", "true"}}}}});
  }
  std::multiset<json> scan(const std::string& index = {}) {
    std::multiset<json> result;
    json request{{"TableName", "things"}, {"Limit", 7}};
    if (!index.empty())
      request["IndexName"] = index;
    for (;;) {
      auto page = ok("Scan", request);
      result.insert(page.at("Items").begin(), page.at("Items").end());
      if (!page.contains("LastEvaluatedKey"))
        return result;
      request["ExclusiveStartKey"] = page.at("LastEvaluatedKey");
    }
  }
  json records() {
    const auto& arn = stream.at("LatestStreamArn");
    auto shard = ok("DescribeStream",
                    {{"StreamArn", arn}})["StreamDescription"]["Shards"][0];
    auto iterator
      = ok("GetShardIterator", {{"StreamArn", arn},
                                {"ShardId", shard.at("ShardId")},
                                {"ShardIteratorType", "TRIM_HORIZON"}})
          .at("ShardIterator");
    auto result = json::array();
    while (!iterator.is_null()) {
      auto page
        = ok("GetRecords", {{"ShardIterator", iterator}, {"Limit", 50}});
      result.insert(result.end(), page.at("Records").begin(),
                    page.at("Records").end());
      iterator
        = page.at("Records").empty() ? json{} : page["NextShardIterator"];
    }
    return result;
  }
  /// Each record must begin where its item's previous one has ended.
  std::multiset<json> replay_stream() {
    std::map<json, json> items;
    for (auto& record : records()) {
      auto& change = record["dynamodb"];
      auto& known = items[change["Keys"]];
      CAF_REQUIRE_EQUAL(known.dump(), change["OldImage"].dump());
      known = change["NewImage"];
    }
    std::multiset<json> result;
    for (const auto& [key, x] : items)
      if (!x.is_null())
        result.insert(x);
    return result;
  }
  size_t count_keys(const key_span& keys) {
    size_t result = 0;
    for (auto& [id, side] : store.keys.sides) {
      auto own = intersection(keys, side.context.split.keys);
      side.stored.scan(row_key::head(0, 0, own.first),
                       row_key::head(0, 0, own.end),
                       [&result](std::string_view, std::string_view) {
                         return ++result > 0;
                       });
    }
    return result;
  }
  void fail_calls(dynamodb::call_kind kind) {
    store.inject = [kind](const memory_store::calls& xs) {
      return xs.front().argument.front() == static_cast<char>(kind)
               ? fault::loses_request
               : fault::none;
    };
  }

  json stream;
  uint32_t table = 0;
};

/// Clients of two gateways retry as SDKs do, while calls and replies are lost.
struct random_run : table_fixture {
  struct client {
    std::string operation;
    std::string body;
    std::string invocation;
    int attempt = 0;
    std::shared_ptr<json> response;
  };

  explicit random_run(uint64_t seed) : random(seed) {
    other.start_polling();
    store.is_shuffled = true;
  }

  void begin_next(client& x) {
    auto id = static_cast<int>(random() % 12);
    auto colour = std::to_string(random() % 3);
    auto is_transfer = random() % 3 == 0;
    x.invocation = std::to_string(random());
    x.attempt = 0;
    x.operation = is_transfer ? "TransactWriteItems" : "UpdateItem";
    auto body = increment(id, colour);
    if (is_transfer)
      body = {{"TransactItems",
               {{{"Update", increment(id, colour, 5)}},
                {{"Update", increment(id + 1, colour, -5)}}}}};
    x.body = body.dump();
    expected_total += is_transfer ? 0 : 1;
    send(x);
  }
  void send(client& x) {
    x.response = begin(random() % 2 == 0 ? *service : other, x.operation,
                       json::parse(x.body), x.invocation, ++x.attempt);
  }
  void run_clients(int requests) {
    store.inject = [this](const memory_store::calls&) {
      auto dice = random() % 30;
      return dice == 0   ? fault::loses_request
             : dice == 1 ? fault::loses_reply
                         : fault::none;
    };
    std::vector<client> clients(6);
    for (size_t busy = 1; busy > 0;) {
      busy = 0;
      for (auto& x : clients) {
        if (x.response && x.response->contains("__type"))
          send(x);
        else if (x.response && !x.response->is_null())
          x.response = nullptr;
        if (!x.response && requests-- > 0)
          begin_next(x);
        busy += x.response ? 1 : 0;
      }
      if (random() % 200 == 0)
        store.keys.owner_of(dynamodb::keys_of_part(table, random() % 4).first)
          .elect();
      if (!store.step())
        store.advance(5);
    }
    store.inject = nullptr;
  }
  /// A split or merge waits for the prepared transactions.
  void finish_transactions() {
    store.keys.run_steps();
  }

  std::mt19937_64 random;
  dynamodb::service other{store};
  int64_t expected_total = 0;
};

CAF_TEST(indexes and streams follow their table through faults and splits) {
  for (uint64_t seed = 1; seed <= covey::test::long_cases(8); ++seed) {
    CAF_MESSAGE("seed " << seed);
    random_run x{seed};
    x.run_clients(20);
    x.separate_parts();
    x.run_clients(40);
    x.finish_transactions();
    x.split_items(64);
    // The new index is filled while the next clients write.
    x.fail_calls(dynamodb::call_kind::backfill);
    x.add_index();
    x.store.inject = nullptr;
    x.store.keys.pass(3000);
    x.store.fire_timers();
    x.run_clients(40);
    x.finish_transactions();
    if (seed % 2 == 0)
      x.store.keys.merge(
        partition_with_key(x.store.keys.ks(),
                           dynamodb::keys_of_part(x.table, 1).first + '\x80')
          .id);
    x.run_clients(40);
    x.pass(8000);
    auto items = x.scan();
    int64_t total = 0;
    for (const auto& item : items)
      total += number_in(item.at("n"));
    CAF_CHECK_EQUAL(total, x.expected_total);
    CAF_CHECK(x.scan("first") == items);
    CAF_CHECK(x.scan("second") == items);
    CAF_CHECK(x.replay_stream() == items);
    CAF_CHECK_EQUAL(x.count_keys(dynamodb::keys_of_part(x.table, 0)),
                    items.size());
  }
}

CAF_TEST_FIXTURE_SCOPE(table_tests, table_fixture)

CAF_TEST(another node finishes the deliveries of a gateway that has died) {
  separate_parts();
  fail_calls(dynamodb::call_kind::take_deliveries);
  ok("UpdateItem", increment(1, "red"));
  ok("UpdateItem", increment(1, "blue"));
  CAF_CHECK(scan("first").empty());
  restart();
  store.inject = nullptr;
  pass(5000);
  CAF_CHECK(scan("first") == scan());
  CAF_CHECK_EQUAL(records().size(), 2U);
}

CAF_TEST(a write does not overtake a pending delivery after a merge) {
  auto index_start = dynamodb::keys_of_part(table, 1).first;
  store.keys.split_after(index_start);
  fail_calls(dynamodb::call_kind::take_deliveries);
  ok("UpdateItem", increment(1, "red"));
  store.keys.merge(
    partition_with_key(store.keys.ks(), index_start + '\x80').id);
  ok("UpdateItem", increment(1, "blue"));
  store.inject = nullptr;
  pass(5000);
  CAF_CHECK(scan("first") == scan());
  CAF_CHECK(replay_stream() == scan());
}

CAF_TEST(a write with synchronous indexes succeeds only with its entries) {
  separate_parts();
  tag_synchronous();
  fail_calls(dynamodb::call_kind::settle_delivery);
  CAF_CHECK_EQUAL(error_type(call("UpdateItem", increment(1, "red"), "a")),
                  "InternalServerError");
  store.inject = nullptr;
  CAF_CHECK_EQUAL(error_type(call("UpdateItem", increment(1, "red"), "a", 2)),
                  "");
  fail_calls(dynamodb::call_kind::settle_delivery);
  auto entries = ok("Scan", {{"TableName", "things"},
                             {"IndexName", "first"},
                             {"ConsistentRead", true}});
  CAF_REQUIRE_EQUAL(entries.at("Count").get<int>(), 1);
  CAF_CHECK_EQUAL(number_in(entries["Items"][0]["n"]), 1);
}

CAF_TEST(a gateway with an outdated schema writes to the new table) {
  dynamodb::service other{store};
  wait_for(begin(other, "UpdateItem", increment(1, "red")));
  ok("DeleteTable", {{"TableName", "things"}});
  CAF_CHECK_EQUAL(
    error_type(wait_for(begin(other, "UpdateItem", increment(1, "red")))),
    "ResourceNotFoundException");
  create();
  wait_for(begin(other, "UpdateItem", increment(1, "red")));
  add_index();
  wait_for(begin(other, "UpdateItem", increment(2, "red")));
  CAF_CHECK_EQUAL(scan().size(), 2U);
  CAF_CHECK(scan("second") == scan());
}

CAF_TEST(a deleted table leaves only its stream and that only for a day) {
  separate_parts();
  split_items(64);
  fail_calls(dynamodb::call_kind::take_deliveries);
  for (int i = 0; i < 30; ++i)
    ok("UpdateItem", increment(i, "red"));
  store.inject = nullptr;
  ok("DeleteTable", {{"TableName", "things"}});
  pass(5000);
  CAF_CHECK_EQUAL(records().size(), 30U);
  CAF_CHECK_EQUAL(count_keys(dynamodb::keys_of_table(table)), 31U);
  jump(2 * dynamodb::stream_retention_ms + 1000);
  // The catalog's counter remains.
  CAF_CHECK_EQUAL(count_keys({"{", "|"}), 1U);
}

CAF_TEST(a table is deleted on a full disk and its stream gets all records) {
  separate_parts();
  for (int i = 0; i < 30; ++i) {
    if (i == 20)
      fail_calls(dynamodb::call_kind::take_deliveries);
    ok("UpdateItem", increment(i, "red"));
    pass(10);
  }
  store.inject = nullptr;
  for (auto& [id, side] : store.keys.sides)
    side.context.disk_full = true;
  pass(10'000);
  CAF_CHECK_EQUAL(records().size(), 20U);
  ok("DeleteTable", {{"TableName", "things"}});
  pass(10'000);
  // Only the records and the shard's counter remain.
  CAF_CHECK_EQUAL(count_keys(dynamodb::keys_of_table(table)), 31U);
}

CAF_TEST(a stream is trimmed in all its partitions) {
  for (int i = 0; i < 9; ++i)
    ok("UpdateItem", increment(i, "red"));
  store.keys.split_after(
    dynamodb::stream_record_key(dynamodb::counter_key({table, 2, 0}), 3));
  pass(60'000);
  ok("UpdateItem", increment(9, "red"));
  ok("TagResource",
     {{"ResourceArn", stream.at("TableArn")},
      {"Tags", {{{"Key", "covey:stream-retention-s"}, {"Value", "30"}}}}});
  pass(10'000);
  CAF_CHECK_EQUAL(records().size(), 1U);
  CAF_CHECK_EQUAL(service->counters().trimmed_records, 9U);
}

CAF_TEST(unfinished trimming and unfinished jobs are reported) {
  ok("UpdateItem", increment(0, "red"));
  ok("TagResource",
     {{"ResourceArn", stream.at("TableArn")},
      {"Tags", {{{"Key", "covey:stream-retention-s"}, {"Value", "30"}}}}});
  fail_calls(dynamodb::call_kind::purge);
  pass(50'000);
  CAF_CHECK_GREATER(service->lag().trim_ms, 10'000U);
  CAF_CHECK_EQUAL(service->lag().tables_with_jobs, 0U);
  ok("DeleteTable", {{"TableName", "things"}});
  pass(5000);
  CAF_CHECK_EQUAL(service->lag().tables_with_jobs, 1U);
  store.inject = nullptr;
  pass(10'000);
  CAF_CHECK_EQUAL(service->lag().trim_ms, 0U);
  CAF_CHECK_EQUAL(service->lag().tables_with_jobs, 0U);
}

CAF_TEST(a stream continues when the catalog splits off and merges) {
  auto describe = [this] {
    pass(5000);
    return ok("DescribeTable", {{"TableName", "things"}})["Table"];
  };
  store.keys.split_after(dynamodb::keys_of_part(table, 3).first);
  CAF_CHECK(describe()["LatestStreamArn"] == stream["LatestStreamArn"]);
  store.keys.merge(
    partition_with_key(store.keys.ks(), dynamodb::record_key(table)).id);
  CAF_CHECK(describe()["LatestStreamArn"] == stream["LatestStreamArn"]);
}

CAF_TEST(pending records go to the new stream after a recovery) {
  separate_parts();
  ok("UpdateItem", increment(1, "red"));
  pass(100);
  fail_calls(dynamodb::call_kind::take_deliveries);
  ok("UpdateItem", increment(2, "red"));
  store.era_of_recovery = 9;
  pass(5000);
  store.inject = nullptr;
  pass(5000);
  CAF_CHECK_EQUAL(records().size(), 1U);
  stream = ok("DescribeTable", {{"TableName", "things"}}).at("Table");
  auto later = records();
  CAF_REQUIRE_EQUAL(later.size(), 1U);
  CAF_CHECK(later[0]["dynamodb"]["Keys"]["id"] == text("2"));
}

CAF_TEST(a full disk refuses puts and accepts deletes) {
  separate_parts();
  ok("UpdateItem", increment(1, "red"));
  pass(100);
  for (auto& [id, side] : store.keys.sides)
    side.context.disk_full = true;
  CAF_CHECK_EQUAL(error_type(call("UpdateItem", increment(2, "red"))),
                  "RequestRejectedException");
  ok("DeleteItem", {{"TableName", "things"}, {"Key", {{"id", text("1")}}}});
  pass(100);
  CAF_CHECK(scan("first").empty());
  CAF_CHECK_EQUAL(records().size(), 2U);
}

CAF_TEST(
  items expire in every partition including those older than the setting) {
  separate_parts();
  split_items(64);
  auto now_s = static_cast<int64_t>(store.date_ms() / 1000);
  auto put = [this](int id, const json& expiry) {
    ok("PutItem", {{"TableName", "things"},
                   {"Item",
                    {{"id", text(std::to_string(id))},
                     {"colour", text("red")},
                     {"until", expiry}}}});
  };
  for (int i = 0; i < 300; ++i)
    put(i, number(now_s + 20));
  ok("UpdateTimeToLive", {{"TableName", "things"},
                          {"TimeToLiveSpecification",
                           {{"Enabled", true}, {"AttributeName", "until"}}}});
  put(0, number(now_s + 1000));
  put(1, text(std::to_string(now_s)));
  put(2, number(now_s - 6LL * 365 * 86400));
  put(300, number(now_s + 20));
  pass(10'000);
  CAF_CHECK_EQUAL(scan().size(), 301U);
  pass(15'000);
  CAF_CHECK_EQUAL(scan().size(), 3U);
  CAF_CHECK(scan("first") == scan());
  CAF_CHECK(records().back().contains("userIdentity"));
}

COVEY_FULL_RUN_TEST(writes are throttled while the deliveries are far behind) {
  separate_parts();
  fail_calls(dynamodb::call_kind::settle_delivery);
  for (int i = 0; i < 5100; ++i)
    wait_for(begin(*service, "UpdateItem", increment(i, "red")));
  pass(12'000);
  CAF_CHECK_EQUAL(error_type(call("UpdateItem", increment(1, "red"))),
                  "ThrottlingException");
  CAF_CHECK_GREATER(service->lag().delivery_ms, 9000U);
  ok("DeleteItem", {{"TableName", "things"}, {"Key", {{"id", text("1")}}}});
  store.inject = nullptr;
  pass(5000);
  ok("UpdateItem", increment(1, "red"));
}

CAF_TEST(a stream continues in order after splits inside it) {
  for (int i = 0; i < 5; ++i)
    ok("UpdateItem", increment(1, "red"));
  auto counter = dynamodb::counter_key({table, 2, 0});
  store.keys.split_after(dynamodb::stream_record_key(counter, 3));
  // No record has this key yet.
  store.keys.split_after(dynamodb::stream_record_key(counter, 800'000));
  for (int i = 0; i < 5; ++i)
    ok("UpdateItem", increment(1, "red"));
  pass(100);
  CAF_CHECK_EQUAL(records().size(), 10U);
  CAF_CHECK(replay_stream() == scan());
}

CAF_TEST(a description takes its counts from the usage and writes nothing) {
  store.usage_of_tables = {{0, 20, 400}, {1, 7, 90}};
  pass(100);
  std::string kinds;
  store.inject = [&kinds](const memory_store::calls& xs) {
    kinds += xs.front().argument.front();
    return fault::none;
  };
  auto described = ok("DescribeTable", {{"TableName", "things"}}).at("Table");
  store.inject = nullptr;
  CAF_CHECK(
    kinds
    == std::string(1, static_cast<char>(dynamodb::call_kind::find_by_name)));
  CAF_CHECK(described["ItemCount"] == 20 && described["TableSizeBytes"] == 400);
  auto index = described["GlobalSecondaryIndexes"][0];
  CAF_CHECK(index["ItemCount"] == 7 && index["IndexSizeBytes"] == 90);
}

CAF_TEST(a counting job of the last release does not block other jobs) {
  dynamodb::catalog tables{store};
  auto fail = [](const covey::request_failure& x) {
    CAF_FAIL(x.text);
  };
  size_t jobs = 0;
  auto count_jobs = [&jobs](const dynamodb::table_ptr& x) {
    jobs = x->jobs.size();
  };
  auto plan_count = [](dynamodb::table_record& x) {
    x.jobs.push_back({dynamodb::table_job::kind::count});
    return true;
  };
  tables.update(table, plan_count, count_jobs, fail);
  store.advance(0);
  CAF_CHECK_EQUAL(jobs, 1U);
  pass(5000);
  tables.load(table, 0, count_jobs, fail);
  store.advance(0);
  CAF_CHECK_EQUAL(jobs, 0U);
}

CAF_TEST(a leader never goes back to the schema of a slow gateway) {
  memory_store::calls late;
  store.inject = [&late](const memory_store::calls& xs) {
    if (xs.front().argument.front()
        == static_cast<char>(dynamodb::call_kind::install_schema))
      late = xs;
    return fault::none;
  };
  dynamodb::service slow{store};
  wait_for(begin(slow, "UpdateItem", increment(1, "red")));
  fail_calls(dynamodb::call_kind::forget_schema);
  call("UpdateTable", index_creation());
  ok("UpdateItem", increment(1, "blue"));
  store.run(late, false, {}, [](const dynamodb::store_result&) {});
  wait_for(begin(slow, "UpdateItem", increment(1, "green")));
  store.inject = nullptr;
  pass(5000);
  CAF_CHECK(scan("second") == scan());
}

CAF_TEST(a transaction is limited by the items that it names) {
  auto gets = json::array();
  auto updates = json::array();
  for (int i = 0; i < 11; ++i) {
    json key{{"id", text(std::to_string(i))}};
    auto large = key;
    large["data"] = text(std::string(400'000, 'x'));
    ok("PutItem", {{"TableName", "things"}, {"Item", large}});
    gets.push_back({{"Get", {{"TableName", "things"}, {"Key", key}}}});
    updates.push_back({{"Update", increment(i, "red")}});
  }
  CAF_CHECK_EQUAL(
    error_type(call("TransactGetItems", {{"TransactItems", gets}})),
    "ValidationException");
  CAF_CHECK_EQUAL(
    error_type(call("TransactWriteItems", {{"TransactItems", updates}})),
    "ValidationException");
  CAF_CHECK(scan("first").empty());
  updates.erase(0);
  ok("TransactWriteItems", {{"TransactItems", updates}});
}

CAF_TEST(a committed transaction is replayed on a full disk) {
  json request{{"ClientRequestToken", "once"},
               {"TransactItems", {{{"Update", increment(1, "red")}}}}};
  ok("TransactWriteItems", request);
  store.keys.sides.at(0).context.disk_full = true;
  ok("TransactWriteItems", request);
  request["ClientRequestToken"] = "again";
  CAF_CHECK_EQUAL(error_type(call("TransactWriteItems", request)),
                  "RequestRejectedException");
}

CAF_TEST(a full disk stores no item for the retry of a failed condition) {
  ok("UpdateItem", increment(1, "red"));
  store.keys.sides.at(0).context.disk_full = true;
  auto request = increment(1, "red");
  request["ConditionExpression"] = "attribute_not_exists(id)";
  request["ReturnValuesOnConditionCheckFailure"] = "ALL_OLD";
  CAF_CHECK_EQUAL(error_type(call("UpdateItem", request)),
                  "RequestRejectedException");
}

CAF_TEST(an index is purged while the backfill of another waits) {
  ok("UpdateItem", increment(1, "red"));
  fail_calls(dynamodb::call_kind::backfill);
  add_index();
  ok("UpdateTable", {{"TableName", "things"},
                     {"GlobalSecondaryIndexUpdates",
                      {{{"Delete", {{"IndexName", "first"}}}}}}});
  pass(5000);
  CAF_CHECK_EQUAL(count_keys(dynamodb::keys_of_part(table, 1)), 0U);
}

CAF_TEST(expiry begins while an index waits for room) {
  ok("PutItem",
     {{"TableName", "things"},
      {"Item",
       {{"id", text("old")},
        {"colour", text("red")},
        {"until", number(static_cast<int64_t>(store.date_ms() / 1000))}}}});
  pass(1000);
  std::atomic<uint64_t> refusals{0};
  store.keys.sides.at(0).context.over_quota = &refusals;
  add_index();
  ok("UpdateTimeToLive", {{"TableName", "things"},
                          {"TimeToLiveSpecification",
                           {{"Enabled", true}, {"AttributeName", "until"}}}});
  pass(20'000);
  CAF_CHECK_EQUAL(scan().size(), 0U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace covey::core::test::dynamodb_partitions
