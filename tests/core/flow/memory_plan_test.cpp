// The division of a memory limit: examples, and properties of random nodes.

#define CAF_SUITE core.memory_plan

#include "covey/core/flow/memory_plan.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <vector>

namespace memory_plan_test {

using namespace covey::core;

namespace {

using budgets = std::vector<uint64_t>;

budgets budgets_of(const memory_plan& x) {
  return {x.cache_mb,     x.inflight_mb, x.answers_mb, x.link_mb,
          x.all_links_mb, x.raft_log_mb, x.queue_mb,   x.scripts_mb};
}

/// With the Redis port, unless `answer_budgets` says otherwise.
memory_request node_with(uint64_t limit_mb, uint32_t workers,
                         uint32_t answer_budgets = 6) {
  memory_request x;
  x.limit_mb = limit_mb;
  x.workers = x.shards = workers;
  x.answer_budgets = answer_budgets;
  return x;
}

/// Calls `check` with nodes of any size, of which some have explicit settings.
template <class Check>
void for_random_nodes(Check check) {
  std::mt19937_64 random{1};
  auto pick = [&](uint64_t low, uint64_t high) {
    return low + random() % (high - low + 1);
  };
  for (uint64_t i = 0; i < covey::test::random_cases(20'000); ++i) {
    auto x = node_with(pick(1, uint64_t{1} << pick(8, 23)),
                       static_cast<uint32_t>(pick(1, 64)),
                       static_cast<uint32_t>(2 * pick(1, 5)));
    x.shards = static_cast<uint32_t>(pick(1, 64));
    x.cache_keyspaces_mb = pick(0, 1) * pick(1, 4096);
    x.client_answer_mb = pick(1, 256);
    for (auto* given : {&x.cache_mb, &x.inflight_mb, &x.answers_mb, &x.link_mb})
      if (pick(0, 4) == 0)
        *given = pick(32, 2048);
    check(x, plan_memory(x));
  }
}

} // namespace

CAF_TEST(a node without a limit has the defaults of earlier releases) {
  auto x = node_with(0, 5);
  CAF_CHECK_EQUAL(budgets_of(plan_memory(x)),
                  (budgets{256, 256, 256, 64, 512, 128, 64, 0}));
  x.link_mb = 100;
  CAF_CHECK_EQUAL(plan_memory(x).all_links_mb, 800U);
}

CAF_TEST(without a limit the cache grows with the shards) {
  CAF_CHECK_EQUAL(plan_memory(node_with(0, 32)).cache_mb, 1536U);
}

CAF_TEST(the budgets for common containers) {
  auto plan = [](uint64_t limit_mb, uint32_t workers, uint32_t answers = 6) {
    return budgets_of(plan_memory(node_with(limit_mb, workers, answers)));
  };
  CAF_CHECK_EQUAL(plan(256, 1), (budgets{48, 32, 32, 32, 64, 16, 2, 32}));
  CAF_CHECK_EQUAL(plan(1024, 2), (budgets{128, 32, 32, 32, 64, 16, 5, 46}));
  CAF_CHECK_EQUAL(plan(2048, 2), (budgets{256, 65, 65, 64, 130, 32, 16, 130}));
  CAF_CHECK_EQUAL(plan(2048, 2, 10),
                  (budgets{256, 51, 51, 51, 102, 25, 12, 102}));
  CAF_CHECK_EQUAL(plan(2048, 16), (budgets{256, 32, 32, 32, 64, 16, 4, 38}));
  CAF_CHECK_EQUAL(plan(4096, 4),
                  (budgets{512, 115, 115, 64, 230, 57, 28, 230}));
  CAF_CHECK_EQUAL(plan(16384, 8),
                  (budgets{2048, 256, 256, 64, 512, 128, 64, 2992}));
}

CAF_TEST(large operations share an eighth of the limit) {
  auto plan = [](uint64_t limit_mb, uint32_t workers) {
    auto x = plan_memory(node_with(limit_mb, workers));
    return budgets{x.large_operations, x.operation_mb};
  };
  CAF_CHECK_EQUAL(plan(0, 8), (budgets{16, 0}));
  CAF_CHECK_EQUAL(plan(1024, 2), (budgets{1, 128}));
  CAF_CHECK_EQUAL(plan(16384, 8), (budgets{4, 512}));
  CAF_CHECK_EQUAL(plan(65536, 2), (budgets{4, 1024}));
}

CAF_TEST(the maximums fit the limit unless the smallest budgets do not ) {
  for_random_nodes([](const memory_request& x, const memory_plan& plan) {
    auto tiny = x;
    tiny.limit_mb = 1;
    auto smallest = plan_memory(tiny);
    smallest.large_operations = plan.large_operations;
    smallest.operation_mb = plan.operation_mb;
    if (needed_mb(x, smallest) <= x.limit_mb)
      CAF_REQUIRE(needed_mb(x, plan) <= x.limit_mb);
    else
      CAF_REQUIRE(budgets_of(plan) == budgets_of(smallest));
  });
}

CAF_TEST(explicit settings are kept) {
  for_random_nodes([](const memory_request& x, const memory_plan& plan) {
    CAF_REQUIRE(plan.cache_mb == x.cache_mb.value_or(plan.cache_mb));
    CAF_REQUIRE(plan.inflight_mb == x.inflight_mb.value_or(plan.inflight_mb));
    CAF_REQUIRE(plan.answers_mb == x.answers_mb.value_or(plan.answers_mb));
    CAF_REQUIRE(plan.link_mb == x.link_mb.value_or(plan.link_mb));
    CAF_REQUIRE(plan.all_links_mb >= 2 * plan.link_mb);
  });
}

CAF_TEST(derived settings are valid and hold the largest request and reply) {
  for_random_nodes([](const memory_request& x, const memory_plan& plan) {
    CAF_REQUIRE(plan.cache_mb >= 32 && plan.cache_mb <= 1 << 20);
    CAF_REQUIRE(plan.inflight_mb >= 32 && plan.answers_mb >= 32);
    CAF_REQUIRE(plan.link_mb >= 32 && plan.scripts_mb >= 32);
    CAF_REQUIRE(x.answers_mb || plan.answers_mb >= x.client_answer_mb);
  });
}

CAF_TEST(twice the limit lowers no budget) {
  for_random_nodes([](memory_request x, const memory_plan& plan) {
    x.limit_mb *= 2;
    auto before = budgets_of(plan);
    auto after = budgets_of(plan_memory(x));
    for (size_t i = 0; i < before.size(); ++i)
      CAF_REQUIRE(after[i] >= before[i]);
  });
}

CAF_TEST(a default node has room for a cache keyspace that is added later) {
  auto x = node_with(2048, 4, 10);
  auto plan = plan_memory(x);
  x.cache_keyspaces_mb = cache_keyspace_room_mb(x, plan);
  CAF_CHECK_GREATER_OR_EQUAL(x.cache_keyspaces_mb, 128U);
  CAF_CHECK_EQUAL(needed_mb(x, plan), x.limit_mb);
}

} // namespace memory_plan_test
