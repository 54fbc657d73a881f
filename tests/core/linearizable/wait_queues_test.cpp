// Which blocked clients retry when a key changes.

#define CAF_SUITE core.wait_queues

#include "covey/core/redis/wait_queues.hpp"

#include <caf/test/unit_test.hpp>

namespace wait_queues_test {

using covey::core::wait_queues;
using ids = wait_queues::attempts;

namespace {

struct fixture {
  void wait(uint64_t id, const std::vector<std::string>& keys,
            const std::string& queue = "list") {
    queues.add(id, keys);
    CAF_REQUIRE(!queues.block(id, keys, queue));
  }

  wait_queues queues;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(wait_queues_tests, fixture)

CAF_TEST(waiters of one queue retry in turn until one finds nothing) {
  for (uint64_t id = 1; id <= 3; ++id)
    wait(id, {"k", "k"});
  CAF_CHECK_EQUAL(queues.wake("k"), ids{1});
  CAF_CHECK_EQUAL(queues.remove(1), ids{2});
  CAF_CHECK(!queues.block(2, {"k"}, "list"));
  CAF_CHECK_EQUAL(queues.remove(2), ids{});
  CAF_CHECK_EQUAL(queues.wake("other"), ids{});
  CAF_CHECK_EQUAL(queues.wake("k"), ids{3});
}

CAF_TEST(each queue is woken and so is every reader) {
  wait(1, {"k"}, "group a");
  wait(2, {"k"}, "group b");
  wait(3, {"k"}, "");
  wait(4, {"k"}, "");
  CAF_CHECK_EQUAL(queues.wake("k"), (ids{3, 4, 1, 2}));
}

CAF_TEST(a wake that overtakes the reply of an attempt is not lost) {
  queues.add(1, {"k"});
  CAF_CHECK_EQUAL(queues.wake("k"), ids{});
  CAF_CHECK(queues.block(1, {"k"}, "list"));
  CAF_CHECK(!queues.block(1, {"k"}, "list"));
}

CAF_TEST(a waiter that is served from one key passes on the wake of another) {
  wait(1, {"a", "b"});
  wait(2, {"b"});
  CAF_CHECK_EQUAL(queues.wake("a"), ids{1});
  CAF_CHECK_EQUAL(queues.wake("b"), ids{});
  CAF_CHECK_EQUAL(queues.remove(1), ids{2});
}

CAF_TEST(a poll costs one attempt for all keys of a waiter) {
  wait(1, {"a", "b"});
  wait(2, {"b"});
  CAF_CHECK_EQUAL(queues.wake_all(), ids{1});
  CAF_CHECK(!queues.block(1, {"a", "b"}, "list"));
}

CAF_TEST(a served waiter wakes as many as the leader names) {
  using served = covey::core::served_queue;
  for (uint64_t id = 1; id <= 6; ++id)
    wait(id, {"k"});
  CAF_CHECK_EQUAL(queues.wake("k"), ids{1});
  CAF_CHECK_EQUAL(queues.remove(1, served{"k", 2}), (ids{2, 3}));
  CAF_CHECK_EQUAL(queues.remove(2, served{"k", 0}), ids{});
  CAF_CHECK_EQUAL(queues.remove(3, served{"k", 0}), ids{});
  // A push after the pop has overtaken its reply.
  CAF_CHECK_EQUAL(queues.wake("k"), ids{4});
  CAF_CHECK_EQUAL(queues.wake("k"), ids{});
  CAF_CHECK_EQUAL(queues.remove(4, served{"k", 0}), ids{5});
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace wait_queues_test
