// Explaining a node that one worker limits.

#define CAF_SUITE core.hot_worker

#include "covey/core/cluster/scaling/hot_worker.hpp"

#include <caf/test/unit_test.hpp>

namespace hot_worker_test {

using covey::core::describe_hot_worker;

CAF_TEST(no worker is hot if it is alone or below the target or like the rest) {
  CAF_CHECK_EQUAL(describe_hot_worker({}, 0, 0.6), "");
  CAF_CHECK_EQUAL(describe_hot_worker({1}, 1, 0.6), "");
  CAF_CHECK_EQUAL(describe_hot_worker({0.5, 0, 0}, 3, 0.6), "");
  CAF_CHECK_EQUAL(describe_hot_worker({0.9, 0.5, 0.5}, 3, 0.6), "");
}

CAF_TEST(a hot worker is named with the likely cause) {
  std::string figures
    = "worker 1 is at 90 % while the other workers average 15 %: ";
  CAF_CHECK_EQUAL(describe_hot_worker({0.1, 0.9, 0.2}, 3, 0.6),
                  figures
                    + "look for a hot key, a hot partition or a single busy "
                      "connection; more nodes may not help");
  CAF_CHECK_EQUAL(describe_hot_worker({0.1, 0.9, 0.2}, 1, 0.6),
                  figures
                    + "only 1 of 3 workers can have a storage shard; raise "
                      "storage.shards before adding nodes");
}

} // namespace hot_worker_test
