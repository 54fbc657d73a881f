#define CAF_SUITE actors.helper_pool

#include "covey/actors/linearizable/partition_helper.hpp"
#include "covey/tests/actors/fixture.hpp"

namespace helper_pool_test {

using namespace covey;

namespace {

constexpr auto max_idle_ms = helper_pool::max_idle_ms;

struct fixture : test::node_fixture {
  partition_helper_actor start_helper() {
    auto result = sys.spawn([]() -> partition_helper_actor::behavior_type {
      return {[](partition_job& job) {
        return job.id;
      }};
    });
    result->attach_functor([running = running] {
      --*running;
    });
    ++*running;
    started.push_back(result);
    return result;
  }
  /// Returns the helpers of those jobs that need not wait.
  std::vector<partition_helper_actor> submit(size_t jobs,
                                             bool is_upkeep = false) {
    for (; jobs > 0; --jobs)
      pool->add({0, is_upkeep, nullptr, false});
    std::vector<partition_helper_actor> result;
    while (auto next = pool->next())
      result.push_back(next->helper);
    return result;
  }
  void finish(const std::vector<partition_helper_actor>& helpers,
              uint64_t now_ms) {
    for (const auto& x : helpers)
      pool->release(x, now_ms);
  }
  size_t running_at(uint64_t now_ms) {
    pool->stop_idle(now_ms);
    sched.run();
    return *running;
  }

  std::shared_ptr<size_t> running = std::make_shared<size_t>(0);
  /// An actor without references would end by itself.
  std::vector<partition_helper_actor> started;
  std::optional<helper_pool> pool{std::in_place, [this] {
                                    return start_helper();
                                  }};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(helper_pool_tests, fixture)

CAF_TEST(idle helpers end except for the last one and the one for the upkeep) {
  finish(submit(1, true), 0);
  auto burst = submit(5);
  finish(burst, 0);
  CAF_CHECK_EQUAL(running_at(max_idle_ms - 1), 6U);
  CAF_CHECK_EQUAL(running_at(max_idle_ms), 2U);
  CAF_CHECK(submit(1).front() == burst.back());
}

CAF_TEST(busy helpers and recently used ones continue) {
  auto busy = submit(2);
  finish(submit(5), 0);
  finish(submit(3), 1);
  CAF_CHECK_EQUAL(running_at(max_idle_ms), 2U + 3U);
}

CAF_TEST(a later burst gets the full number of helpers again) {
  finish(submit(helper_pool::max_helpers), 0);
  CAF_CHECK_EQUAL(running_at(max_idle_ms), 1U);
  CAF_CHECK_EQUAL(submit(helper_pool::max_helpers + 1).size(),
                  helper_pool::max_helpers);
  CAF_CHECK_EQUAL(running_at(max_idle_ms), helper_pool::max_helpers);
}

CAF_TEST(all helpers end with the pool) {
  submit(1, true);
  submit(2);
  finish(submit(2), 0);
  CAF_CHECK_EQUAL(running_at(0), 5U);
  pool.reset();
  sched.run();
  CAF_CHECK_EQUAL(*running, 0U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace helper_pool_test
