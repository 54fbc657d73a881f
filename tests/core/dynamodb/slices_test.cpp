// Long reads run in short slices.

#define CAF_SUITE dynamodb.slices

#include "covey/tests/core/dynamodb/item_fixture.hpp"

namespace slices_test {

using namespace covey::core::test;
using covey::core::dynamodb::call_kind;

namespace {

struct fixture : item_fixture {
  /// Adds the items from 0 on to the partition `p` of "indexed".
  void fill(const std::string& p, int count, size_t bytes) {
    for (int s = 0; s < count; ++s)
      put("indexed", {{"p", p}, {"s", s}, {"v", std::string(bytes, 'v')}});
  }

  /// From now on, `slices` gets a "b" for each bulk call of the kind, and an
  /// "o" for each ordinary one.
  void watch(call_kind kind) {
    slices.clear();
    store.inject = [this, kind](const memory_store::calls& xs) {
      if (xs.front().argument.front() == static_cast<char>(kind))
        slices += xs.front().is_bulk ? 'b' : 'o';
      return memory_store::fault::none;
    };
  }

  json read(const std::string& operation, const json& request) {
    watch(call_kind::read_slice);
    return ok(operation, with(request, {{"ReturnConsumedCapacity", "TOTAL"}}));
  }

  static json query(const std::string& p) {
    return {{"TableName", "indexed"},
            {"KeyConditionExpression", "p = :p"},
            {"ExpressionAttributeValues", typed({{":p", p}})}};
  }

  const json scan{{"TableName", "indexed"}};
  std::string slices;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(slices_tests, fixture)

CAF_TEST(all slices are bulk except the first of a Query) {
  fill("long", 600, 1);
  fill("short", 100, 1);
  CAF_CHECK_EQUAL(read("Query", query("short"))["Items"].size(), 100u);
  CAF_CHECK_EQUAL(slices, "o");
  auto page = read("Query", query("long"));
  CAF_CHECK_EQUAL(slices, "obb");
  CAF_REQUIRE_EQUAL(page["Items"].size(), 600u);
  for (size_t s = 0; s < 600; ++s)
    CAF_REQUIRE(page["Items"][s]["s"]["N"] == std::to_string(s));
  CAF_CHECK_EQUAL(read("Scan", scan)["Items"].size(), 700u);
  CAF_CHECK_EQUAL(slices, "bbb");
  read("ExecuteStatement", {{"Statement", "SELECT * FROM indexed"}});
  CAF_CHECK_EQUAL(slices, "bbb");
}

CAF_TEST(a distant leader returns the same page in one slice) {
  fill("x", 120, 10'000);
  json backwards{{"ScanIndexForward", false}};
  for (const auto& request : {query("x"), with(query("x"), backwards),
                              with(query("x"), {{"Limit", 30}})}) {
    store.round_trip_ms = 0;
    auto page = read("Query", request);
    CAF_CHECK_GREATER(slices.size(), 4u);
    CAF_CHECK(page.contains("LastEvaluatedKey"));
    store.round_trip_ms = 80;
    CAF_CHECK(read("Query", request) == page);
    CAF_CHECK_EQUAL(slices, "o");
  }
}

CAF_TEST(the gateway yields while it converts a long slice) {
  fill("x", 20, 10'000);
  store.round_trip_ms = 80;
  auto page = begin(*service, "Scan", scan);
  while (store.step()) {
  }
  CAF_CHECK(page->is_null());
  CAF_CHECK_EQUAL(wait_for(page)["Items"].size(), 20u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace slices_test
