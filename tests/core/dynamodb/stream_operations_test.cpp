// Streams, their shards and their records.

#define CAF_SUITE dynamodb.stream_operations

#include "covey/core/dynamodb/api/stream_positions.hpp"
#include "covey/core/dynamodb/gateway/table_quotas.hpp"
#include "covey/core/dynamodb/rows/item_requests.hpp"
#include "covey/tests/core/dynamodb/table_fixture.hpp"

#include <set>

namespace stream_operations_test {

using namespace covey::core::dynamodb;
using nlohmann::json;

constexpr auto stream_on = R"({"StreamSpecification":
  {"StreamEnabled": true, "StreamViewType": "NEW_AND_OLD_IMAGES"}})";
constexpr auto stream_off
  = R"({"StreamSpecification": {"StreamEnabled": false}})";

/// The table "orders" has the stream `arn`.
struct stream_fixture : covey::core::test::table_fixture, table_quotas {
  stream_fixture() {
    pass(1000);
    store.drop_pending();
    service = std::make_unique<covey::core::dynamodb::service>(store, this);
    service->start_polling();
    arn = create("orders", stream_on)["LatestStreamArn"];
  }

  std::string arn;
  uint64_t budget = UINT64_MAX;
  std::set<uint32_t> trimmed_tables;

  bool admit(const table_record&) override {
    return true;
  }
  bool is_full(const table_record&) override {
    return false;
  }
  void count_size_rejection(const table_record&) override {}
  uint64_t stream_budget_bytes() const override {
    return budget;
  }
  void report_trim(uint32_t table) override {
    trimmed_tables.insert(table);
  }

  /// Its record has 300 KB.
  void put_large(const std::string& key) {
    ok("PutItem",
       {{"TableName", "orders"},
        {"Item",
         {{"p", {{"S", key}}}, {"v", {{"S", std::string(300'000, 'x')}}}}}});
    pass(1000);
  }

  void put(const std::string& key, int value = 0) {
    ok(
      "PutItem",
      {{"TableName", "orders"},
       {"Item", {{"p", {{"S", key}}}, {"v", {{"N", std::to_string(value)}}}}}});
    pass(1000);
  }

  json stream() {
    return ok("DescribeStream", {{"StreamArn", arn}})["StreamDescription"];
  }

  json position(const char* type, const json& number = {}, size_t shard = 0) {
    return {{"StreamArn", arn},
            {"ShardId", stream()["Shards"][shard]["ShardId"]},
            {"ShardIteratorType", type},
            {"SequenceNumber", number}};
  }

  /// The response is also a request for GetRecords.
  json iterator(const char* type, const json& number = {}, size_t shard = 0) {
    return ok("GetShardIterator", position(type, number, shard));
  }

  json position_at(uint64_t time_ms) {
    auto result = position("AT_TIMESTAMP");
    result["Timestamp"] = static_cast<double>(time_ms) / 1000;
    return result;
  }

  json iterator_at(uint64_t time_ms) {
    return ok("GetShardIterator", position_at(time_ms));
  }

  json records(const json& request) {
    return ok("GetRecords", request)["Records"];
  }

  /// The keys of the records, concatenated.
  std::string keys(const json& request) {
    std::string result;
    for (auto& record : records(request))
      result += record["dynamodb"]["Keys"]["p"]["S"].get<std::string>();
    return result;
  }

  json last_number() {
    return records(iterator("TRIM_HORIZON"))
      .back()["dynamodb"]["SequenceNumber"];
  }

  std::string latest_arn() {
    return describe("orders")["LatestStreamArn"];
  }

  std::vector<covey::core::restore_request> back_up() {
    namespace core = covey::core;
    core::range_request all;
    all.page.max_bytes = 1 << 20;
    auto page
      = store.keys.run_on(core::partition_with_key(store.keys.ks(), "{"), all);
    std::vector<core::restore_request> result;
    for (auto& [key, x] : core::decode_page_result(page.bytes)
                            .value_or(core::page_result{})
                            .entries)
      result.push_back({key, x.value.value_or(""), x.expires_at_ms, false, {}});
    return result;
  }

  /// The gateway keeps its cache.
  void restore(const std::vector<covey::core::restore_request>& backup) {
    auto& side = store.keys.sides.at(0);
    side.stored.rows.clear();
    side.elect();
    for (const auto& x : backup)
      store.keys.run_on(covey::core::partition_with_key(store.keys.ks(), x.key),
                        x);
  }
};

CAF_TEST_FIXTURE_SCOPE(stream_operation_tests, stream_fixture)

CAF_TEST(records have the images of each change in order) {
  put("a", 1);
  put("a", 2);
  ok("DeleteItem", R"({"TableName": "orders", "Key": {"p": {"S": "a"}}})"_json);
  pass(1000);
  auto all = records(iterator("TRIM_HORIZON"));
  CAF_REQUIRE_EQUAL(all.size(), 3u);
  CAF_CHECK(all[0]["eventName"] == "INSERT");
  CAF_CHECK(all[1]["eventName"] == "MODIFY");
  CAF_CHECK(all[2]["eventName"] == "REMOVE");
  CAF_CHECK(all[1]["dynamodb"]["OldImage"]["v"]["N"] == "1");
  CAF_CHECK(all[1]["dynamodb"]["NewImage"]["v"]["N"] == "2");
  CAF_CHECK(!all[2].contains("userIdentity"));
  CAF_CHECK(all[0]["eventID"] != all[1]["eventID"]);
  CAF_CHECK(all[0]["dynamodb"]["SequenceNumber"]
            < all[1]["dynamodb"]["SequenceNumber"]);
}

CAF_TEST(an expired item is removed by the service) {
  ok("UpdateTimeToLive", request_for("orders", R"({"TimeToLiveSpecification":
    {"Enabled": true, "AttributeName": "v"}})"));
  put("a", describe("orders")["CreationDateTime"].get<int>() + 5);
  pass(120'000);
  auto all = records(iterator("TRIM_HORIZON"));
  CAF_REQUIRE_EQUAL(all.size(), 2u);
  CAF_CHECK(all[1]["eventName"] == "REMOVE");
  CAF_CHECK(all[1]["userIdentity"]["PrincipalId"] == "dynamodb.amazonaws.com");
}

CAF_TEST(each type of iterator begins at its record) {
  auto start
    = stream()["Shards"][0]["SequenceNumberRange"]["StartingSequenceNumber"];
  auto before_all = iterator("AT_SEQUENCE_NUMBER", start);
  put("a");
  put("b");
  auto latest = iterator("LATEST");
  put("c");
  auto second = records(before_all)[1]["dynamodb"]["SequenceNumber"];
  CAF_CHECK_EQUAL(keys(before_all), "abc");
  CAF_CHECK_EQUAL(keys(latest), "c");
  CAF_CHECK_EQUAL(keys(iterator("AT_SEQUENCE_NUMBER", second)), "bc");
  CAF_CHECK_EQUAL(keys(iterator("AFTER_SEQUENCE_NUMBER", second)), "c");
  before_all["Limit"] = 1;
  auto next = ok("GetRecords", before_all)["NextShardIterator"];
  CAF_CHECK_EQUAL(keys({{"ShardIterator", next}}), "bc");
  for (const auto& number : {json{}, json(std::string(31, '9'))})
    CAF_CHECK_EQUAL(
      error_of("GetShardIterator", position("AT_SEQUENCE_NUMBER", number)),
      "ValidationException");
}

CAF_TEST(a tag sets the shards of the next stream) {
  json tags{{"ResourceArn", describe("orders")["TableArn"]}};
  tags["Tags"] = R"([{"Key": "covey:stream-shards", "Value": "12"}])"_json;
  ok("TagResource", tags);
  CAF_CHECK_EQUAL(stream()["Shards"].size(), 1u);
  CAF_CHECK_EQUAL(error_of("UpdateTable", request_for("orders", stream_on)),
                  "ValidationException");
  update("orders", stream_off);
  arn = update("orders", stream_on)["LatestStreamArn"];
  for (int i = 0; i < 30; ++i)
    put(std::to_string(i));
  std::set<std::string> numbers;
  for (size_t shard = 0; shard < 12; ++shard)
    for (auto& record : records(iterator("TRIM_HORIZON", {}, shard)))
      numbers.insert(record["dynamodb"]["SequenceNumber"].get<std::string>());
  CAF_CHECK_EQUAL(numbers.size(), 30u);
  json request{{"StreamArn", arn}, {"Limit", 10}};
  auto page = ok("DescribeStream", request)["StreamDescription"];
  request["ExclusiveStartShardId"] = page["LastEvaluatedShardId"];
  page = ok("DescribeStream", request)["StreamDescription"];
  CAF_CHECK_EQUAL(page["Shards"].size(), 2u);
  CAF_CHECK(!page.contains("LastEvaluatedShardId"));
}

CAF_TEST(the stream of a deleted table ends and is readable for a day) {
  put("a");
  CAF_CHECK(stream()["StreamStatus"] == "ENABLED");
  ok("DeleteTable", {{"TableName", "orders"}});
  pass(10'000);
  create("orders", stream_on);
  put("b");
  CAF_CHECK(stream()["StreamStatus"] == "DISABLED");
  auto page = ok("GetRecords", iterator("TRIM_HORIZON"));
  CAF_REQUIRE_EQUAL(page["Records"].size(), 1u);
  CAF_CHECK(!page.contains("NextShardIterator"));
  CAF_CHECK(stream()["Shards"][0]["SequenceNumberRange"]["EndingSequenceNumber"]
            == page["Records"][0]["dynamodb"]["SequenceNumber"]);
  jump(stream_retention_ms);
  CAF_CHECK_EQUAL(error_of("DescribeStream", {{"StreamArn", arn}}),
                  "ResourceNotFoundException");
  CAF_CHECK_EQUAL(call("ListStreams", json::object())["Streams"].size(), 1u);
}

CAF_TEST(a reader learns that records were trimmed) {
  put("a");
  auto first
    = records(iterator("TRIM_HORIZON"))[0]["dynamodb"]["SequenceNumber"];
  jump(stream_retention_ms - 60'000);
  auto slow = iterator("AT_SEQUENCE_NUMBER", first);
  jump(600'000);
  CAF_CHECK_EQUAL(error_of("GetRecords", slow), "TrimmedDataAccessException");
  put("b");
  CAF_CHECK_EQUAL(
    error_of("GetShardIterator", position("AT_SEQUENCE_NUMBER", first)),
    "TrimmedDataAccessException");
  CAF_CHECK_EQUAL(keys(iterator("AFTER_SEQUENCE_NUMBER", first)), "b");
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "b");
}

CAF_TEST(a shard keeps its newest records up to its size limit) {
  json tags{{"ResourceArn", describe("orders")["TableArn"]}};
  tags["Tags"] = R"([{"Key": "covey:stream-mb", "Value": "1"}])"_json;
  ok("TagResource", tags);
  auto slow = iterator("LATEST");
  for (const auto* key : {"a", "b", "c", "d", "e", "f", "g", "h"})
    put_large(key);
  pass(1000);
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "efgh");
  CAF_CHECK_EQUAL(error_of("GetRecords", slow), "TrimmedDataAccessException");
}

CAF_TEST(the streams of a table share its budget and the newest comes first) {
  for (const auto* key : {"a", "b", "c"})
    put_large(key);
  auto older = arn;
  update("orders", stream_off);
  pass(10'000);
  arn = update("orders", stream_on)["LatestStreamArn"];
  put_large("d");
  put_large("e");
  budget = 1'000'000;
  pass(10'000);
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "de");
  arn = older;
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "bc");
  CAF_CHECK_EQUAL(trimmed_tables.size(), 1u);
}

CAF_TEST(a quota or a full disk takes no record from a table that exists) {
  budget = 10'000'000;
  put_large("a");
  put_large("b");
  update("orders", stream_off);
  std::atomic<uint64_t> refusals{0};
  auto& context = store.keys.sides.at(0).context;
  context.over_quota = &refusals;
  context.disk_full = true;
  pass(10'000);
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "ab");
  context.disk_full = false;
  pass(10'000);
  ok("DeleteTable", {{"TableName", "orders"}});
  pass(10'000);
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "ab");
  CAF_CHECK(trimmed_tables.empty());
  context.disk_full = true;
  pass(10'000);
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "b");
  CAF_CHECK_EQUAL(trimmed_tables.size(), 1u);
  context.over_quota = nullptr;
}

CAF_TEST(an iterator at a time begins with the first record from then on) {
  const std::string all = "abcdefghijk";
  CAF_CHECK_EQUAL(keys(iterator_at(0)), "");
  std::vector<uint64_t> times;
  for (auto key : all) {
    times.push_back(store.date_ms());
    put({key});
  }
  for (size_t i = 0; i < all.size(); ++i) {
    CAF_CHECK_EQUAL(keys(iterator_at(times[i])), all.substr(i));
    CAF_CHECK_EQUAL(keys(iterator_at(times[i] + 500)), all.substr(i + 1));
  }
  auto future = iterator_at(store.date_ms() + 60'000);
  put("l");
  CAF_CHECK_EQUAL(keys(future), "l");
  auto misplaced = position("LATEST");
  misplaced["Timestamp"] = 1;
  auto negative = position_at(0);
  negative["Timestamp"] = -1;
  for (const auto& request : {position("AT_TIMESTAMP"), misplaced, negative})
    CAF_CHECK_EQUAL(error_of("GetShardIterator", request),
                    "ValidationException");
}

CAF_TEST(records with earlier times do not hide a record from its time) {
  pass(60'000);
  put("a");
  auto time_ms = store.date_ms();
  put("b");
  store.keys.clock_ms -= 30'000;
  for (const auto* key : {"c", "d", "e", "f"})
    put(key);
  CAF_CHECK_EQUAL(keys(iterator_at(time_ms)), "bcdef");
}

CAF_TEST(a poll takes one call and a cut off replica can serve it) {
  using store_type = covey::core::test::memory_store;
  put("a");
  auto oldest = iterator("TRIM_HORIZON");
  auto latest = iterator("LATEST");
  int calls = 0;
  auto fault = store_type::fault::none;
  store.drop_pending();
  store.inject = [&calls, &fault](const store_type::calls&) {
    ++calls;
    return fault;
  };
  CAF_CHECK_EQUAL(keys(oldest), "a");
  CAF_CHECK_EQUAL(keys(latest), "");
  CAF_CHECK_EQUAL(calls, 2);
  store.replica = store.keys.sides.begin()->second.stored;
  put("b");
  // This position is beyond the replica's records.
  auto ahead = iterator("LATEST");
  put("c");
  CAF_CHECK_EQUAL(keys(ahead), "c");
  fault = store_type::fault::loses_request;
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "a");
  CAF_CHECK_EQUAL(keys(latest), "");
  store.inject = nullptr;
}

CAF_TEST(a position fails exactly if a record that it wants was trimmed) {
  const std::string trimmed = "TrimmedDataAccessException";
  std::vector<uint64_t> times;
  std::vector<json> numbers{
    stream()["Shards"][0]["SequenceNumberRange"]["StartingSequenceNumber"]};
  for (const auto* key : {"a", "b", "c", "d"}) {
    auto before = iterator("LATEST");
    times.push_back(store.date_ms());
    put_large(key);
    numbers.push_back(records(before)[0]["dynamodb"]["SequenceNumber"]);
  }
  auto oldest = iterator("TRIM_HORIZON");
  budget = 500'000;
  pass(10'000);
  CAF_CHECK_EQUAL(error_of("GetRecords", oldest), trimmed);
  for (const auto& request : {position("AFTER_SEQUENCE_NUMBER", numbers[0]),
                              position("AFTER_SEQUENCE_NUMBER", numbers[1]),
                              position("AT_SEQUENCE_NUMBER", numbers[2]),
                              position_at(0), position_at(times[1])})
    CAF_CHECK_EQUAL(error_of("GetShardIterator", request), trimmed);
  CAF_CHECK_EQUAL(keys(iterator("AFTER_SEQUENCE_NUMBER", numbers[2])), "cd");
  CAF_CHECK_EQUAL(keys(iterator_at(times[1] + 500)), "cd");
  jump(stream_retention_ms + 600'000);
  CAF_CHECK_EQUAL(error_of("GetShardIterator", position_at(times[3])), trimmed);
  CAF_CHECK_EQUAL(keys(iterator_at(times[3] + 500)), "");
  CAF_CHECK_EQUAL(keys(iterator("AFTER_SEQUENCE_NUMBER", numbers[4])), "");
  put("e");
  CAF_CHECK_EQUAL(keys(iterator_at(times[3] + 500)), "e");
}

CAF_TEST(a description can prove that a reader has all records) {
  put("a");
  CAF_CHECK(!stream().contains("HasPendingRecords"));
  json request{{"StreamArn", arn}, {"CheckPendingRecords", true}};
  auto page = ok("DescribeStream", request)["StreamDescription"];
  CAF_CHECK(page["HasPendingRecords"] == false);
  CAF_CHECK(page["Shards"][0]["LatestSequenceNumber"] == last_number());
}

CAF_TEST(a restore ends the stream and begins another) {
  put("a");
  auto backup = back_up();
  put("b");
  auto checkpoint = position("AFTER_SEQUENCE_NUMBER", last_number());
  auto reader = ok("GetShardIterator", checkpoint);
  restore(backup);
  put("c");
  put("d");
  pass(5000);
  CAF_CHECK_EQUAL(error_of("GetShardIterator", checkpoint),
                  "ValidationException");
  CAF_CHECK_EQUAL(error_of("GetRecords", reader), "ValidationException");
  CAF_CHECK(stream()["StreamStatus"] == "DISABLED");
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "a");
  arn = latest_arn();
  CAF_CHECK_EQUAL(keys(iterator("TRIM_HORIZON")), "cd");
}

CAF_TEST(a restored table can be read while its keyspace is read only) {
  put("a");
  restore(back_up());
  store.keys.sides.at(0).context.read_only = true;
  CAF_CHECK(ok("Scan", {{"TableName", "orders"}})["Count"] == 1);
  store.keys.sides.at(0).context.read_only = false;
  pass(10'000);
  CAF_CHECK(stream()["StreamStatus"] == "DISABLED");
}

CAF_TEST(a forced recovery replaces the stream once) {
  store.era_of_recovery = 9;
  pass(10'000);
  CAF_CHECK(stream()["StreamStatus"] == "DISABLED");
  std::string other = create("baskets", stream_on)["LatestStreamArn"];
  pass(10'000);
  CAF_CHECK(describe("baskets")["LatestStreamArn"] == other);
  CAF_CHECK_EQUAL(call("ListStreams", json::object())["Streams"].size(), 3u);
}

CAF_TEST(an iterator lasts fifteen minutes) {
  auto old = iterator("LATEST");
  jump(iterator_lifetime_ms - 1000);
  json renewed{{"ShardIterator", ok("GetRecords", old)["NextShardIterator"]}};
  pass(2000);
  CAF_CHECK_EQUAL(error_of("GetRecords", old), "ExpiredIteratorException");
  ok("GetRecords", renewed);
}

CAF_TEST(streams are listed in pages and by table) {
  create("plain");
  auto other = create("baskets", stream_on)["LatestStreamArn"];
  auto page = ok("ListStreams", {{"Limit", 1}});
  CAF_CHECK(page["LastEvaluatedStreamArn"] == other);
  page = ok("ListStreams", {{"ExclusiveStartStreamArn", other}});
  CAF_CHECK(page == call("ListStreams", {{"TableName", "orders"}}));
  CAF_CHECK(page["Streams"][0]["StreamArn"] == arn);
  CAF_CHECK(ok("ListStreams", {{"TableName", "plain"}})["Streams"].empty());
  CAF_CHECK_EQUAL(error_of("ListStreams", {{"TableName", "absent"}}),
                  "ResourceNotFoundException");
}

CAF_TEST(records need the right to read their table) {
  create("baskets", stream_on);
  put("a");
  auto start = position("TRIM_HORIZON");
  auto request = iterator("TRIM_HORIZON");
  allow_only("orders", table_right::admin);
  CAF_CHECK_EQUAL(call("ListStreams", json::object())["Streams"].size(), 1u);
  CAF_CHECK_EQUAL(error_of("GetShardIterator", start), "AccessDeniedException");
  CAF_CHECK_EQUAL(error_of("GetRecords", request), "AccessDeniedException");
  allow_only("baskets", table_right::read);
  auto edited
    = decode_shard_iterator(request["ShardIterator"].get<std::string>());
  auto error_with = [&](const char* table) {
    edited.table = table;
    return error_of("GetRecords", {{"ShardIterator", encode(edited)}});
  };
  CAF_CHECK_EQUAL(error_with("baskets"), "ResourceNotFoundException");
  CAF_CHECK_EQUAL(error_with(""), "ValidationException");
}

CAF_TEST(malformed iterators and names are refused) {
  std::string text = iterator("LATEST")["ShardIterator"];
  for (size_t size = 0; size < text.size(); ++size)
    CAF_CHECK_EQUAL(
      error_of("GetRecords", {{"ShardIterator", text.substr(0, size)}}),
      "ValidationException");
  for (const auto& name : {json("orders"), describe("orders")["TableArn"]})
    CAF_CHECK_EQUAL(message_of("DescribeStream", {{"StreamArn", name}}),
                    "Invalid StreamArn");
  auto request = position("LATEST");
  request["ShardId"] = std::string(30, 'x');
  CAF_CHECK_EQUAL(error_of("GetShardIterator", request),
                  "ResourceNotFoundException");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace stream_operations_test
