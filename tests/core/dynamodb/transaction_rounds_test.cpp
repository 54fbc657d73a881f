// How many replicated writes in a row TransactWriteItems takes.

#define CAF_SUITE dynamodb.transaction_rounds

#include "covey/core/dynamodb/rows/key_layout.hpp"
#include "covey/tests/core/dynamodb/service_fixture.hpp"

namespace covey::core::test::dynamodb_transaction_rounds {

CAF_TEST_FIXTURE_SCOPE(transaction_rounds_tests, service_fixture)

CAF_TEST(a transaction over four partitions takes three rounds) {
  json actions;
  for (const auto* name : {"first", "second", "third", "fourth"}) {
    ok("CreateTable",
       {{"TableName", name},
        {"BillingMode", "PAY_PER_REQUEST"},
        {"KeySchema", {{{"AttributeName", "id"}, {"KeyType", "HASH"}}}},
        {"AttributeDefinitions",
         {{{"AttributeName", "id"}, {"AttributeType", "S"}}}}});
    actions.push_back(
      {{"Put", {{"TableName", name}, {"Item", {{"id", {{"S", "x"}}}}}}}});
  }
  auto counter = dynamodb::catalog_counter_key();
  auto row
    = store.keys.owner_of(counter).stored.rows.at(row_key::head(0, 0, counter));
  auto last = byte_reader{decode_head(row).value_or(key_head{}).value}.u32();
  for (uint32_t table = last - 2; table <= last; ++table)
    store.keys.split_after(dynamodb::keys_of_part(table, 0).first);
  json request{{"TransactItems", actions}};
  // This fills the caches of schemas.
  ok("TransactWriteItems", request);
  pass(0);
  request["ClientRequestToken"] = "token";
  auto response = begin(*service, "TransactWriteItems", request);
  CAF_REQUIRE(store.step());
  std::vector<size_t> rounds;
  while (response->is_null() && !store.keys.queue.empty())
    store.keys.run_steps(rounds.emplace_back(store.keys.queue.size()));
  CAF_CHECK_EQUAL(rounds, (std::vector<size_t>{1, 3, 1}));
  CAF_CHECK_EQUAL(response->dump(), "{}");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace covey::core::test::dynamodb_transaction_rounds
