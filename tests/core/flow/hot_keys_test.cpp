// Finding the hot keys of a node with one or more workers.

#define CAF_SUITE core.hot_keys

#include "covey/core/flow/hot_key_merger.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <cmath>

namespace hot_keys_test {

using namespace covey::core;

namespace {

struct fixture {
  /// Sends `n` requests for `key`, or for many different keys if it is empty.
  void send(size_t worker, size_t n, const std::string& key = {}) {
    for (size_t i = 0; i < n; ++i)
      workers.at(worker).note(1, key.empty() ? std::to_string(i) : key);
  }
  hot_key_merger::key_list merge(size_t limit = 5) {
    return merger.merge(
      {workers[0].hottest(16), workers[1].hottest(16), workers[2].hottest(16)},
      limit);
  }

  std::array<hot_keys, 3> workers;
  hot_key_merger merger;
};

bool is_near(double x, double expected) {
  return std::abs(x - expected) < 0.01;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(hot_keys_tests, fixture)

CAF_TEST(hot keys are found among many) {
  for (size_t i = 0; i < 200'000; ++i) {
    workers[0].note(1, "key-" + std::to_string(i * 7919 % 50'000));
    if (i % 4 == 0)
      workers[0].note(1, "hot");
    if (i % 16 == 0)
      workers[0].note(2, "warm");
  }
  auto found = merge();
  CAF_REQUIRE_EQUAL(found.size(), 2u);
  CAF_CHECK_EQUAL(found[0].key, "hot");
  CAF_CHECK(found[0].share > 0.14 && found[0].share < 0.23);
  CAF_CHECK_EQUAL(found[1].key, "warm");
  CAF_CHECK_EQUAL(found[1].keyspace, 2u);
  CAF_CHECK_EQUAL(merge(1).size(), 1u);
}

CAF_TEST(a key is hot once the node has seen enough requests) {
  CAF_CHECK(merge().empty());
  send(0, 2'000, "hot");
  CAF_CHECK(merge().empty());
  send(1, 2'000, "hot");
  CAF_CHECK_EQUAL(merge().size(), 1u);
}

CAF_TEST(shares refer to the requests of all workers) {
  send(0, 1'000, "hot");
  send(1, 3'000, "hot");
  send(2, 16'000);
  auto found = merge();
  CAF_REQUIRE_EQUAL(found.size(), 1u);
  CAF_CHECK(is_near(found[0].share, 0.2));
}

CAF_TEST(the keys of an idle worker fade) {
  send(0, 200'000, "old");
  for (int i = 0; i < 20; ++i) {
    merge();
    send(1, 20'000, "new");
  }
  auto found = merge();
  CAF_REQUIRE_EQUAL(found.size(), 1u);
  CAF_CHECK_EQUAL(found[0].key, "new");
  CAF_CHECK(is_near(found[0].share, 1));
}

CAF_TEST(late and missing responses do not change the weights) {
  send(0, 2'000, "a");
  auto late = workers[0].hottest(16);
  send(0, 4'000, "a");
  send(1, 2'000, "b");
  merge();
  merger.merge({late, {}, {}}, 5);
  CAF_CHECK(is_near(merge().at(0).share, 0.75));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace hot_keys_test
