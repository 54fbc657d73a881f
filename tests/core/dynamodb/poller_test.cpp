// The background work of many tables.

#define CAF_SUITE dynamodb.poller

#include "covey/core/dynamodb/gateway/work_queue.hpp"
#include "covey/core/dynamodb/rows/call_format.hpp"
#include "covey/tests/core/dynamodb/table_fixture.hpp"

namespace dynamodb_poller_test {

using covey::core::dynamodb::call_kind;
using covey::core::dynamodb::work_queue;
using covey::core::test::memory_store;

constexpr int tables = 40;

struct expiry_fixture : covey::core::test::table_fixture {
  expiry_fixture() {
    for (int i = 0; i < tables; ++i) {
      create(name_of(i));
      ok("UpdateTimeToLive",
         request_for(name_of(i), R"({"TimeToLiveSpecification":
           {"Enabled": true, "AttributeName": "until"}})"));
    }
  }

  static std::string name_of(int table) {
    return "table" + std::to_string(table);
  }

  void put(int table, int key, int seconds_from_now) {
    auto until
      = static_cast<int64_t>(store.date_ms() / 1000) + seconds_from_now;
    ok("PutItem", {{"TableName", name_of(table)},
                   {"Item",
                    {{"p", {{"S", std::to_string(key)}}},
                     {"until", {{"N", std::to_string(until)}}}}}});
  }

  int count(int table) {
    return ok("Scan", {{"TableName", name_of(table)}})["Count"];
  }
};

CAF_TEST(waiting steps start in the order of their due times) {
  work_queue queue;
  std::vector<work_queue::turn_end> running;
  for (size_t added = 0; added == running.size(); ++added)
    queue.add(9, [&running](const work_queue::turn_end& end_turn) {
      running.push_back(end_turn);
    });
  std::string order;
  for (uint64_t due_ms : {3, 1, 2})
    queue.add(due_ms, [&order, due_ms](const work_queue::turn_end& end_turn) {
      order += std::to_string(due_ms);
      end_turn();
    });
  CAF_CHECK_EQUAL(order, "");
  auto end_first_turn = running.front();
  end_first_turn();
  CAF_CHECK_EQUAL(order, "123");
}

CAF_TEST_FIXTURE_SCOPE(poller_tests, expiry_fixture)

CAF_TEST(one poll expires the items of every table) {
  for (int i = 0; i < tables; ++i)
    put(i, 0, -1);
  restart();
  store.advance(0);
  CAF_CHECK_EQUAL(service->counters().expired_items, uint64_t{tables});
}

CAF_TEST(the lag of expiry rises until the items are deleted) {
  store.inject = [](const memory_store::calls& xs) {
    return xs.front().argument.front() == static_cast<char>(call_kind::expire)
             ? memory_store::fault::loses_request
             : memory_store::fault::none;
  };
  put(tables - 1, 0, 0);
  pass(20'000);
  CAF_CHECK_GREATER(service->lag().expiry_ms, 15'000U);
  store.inject = nullptr;
  pass(5000);
  CAF_CHECK_EQUAL(count(tables - 1), 0);
  CAF_CHECK_EQUAL(service->lag().expiry_ms, 0U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace dynamodb_poller_test
