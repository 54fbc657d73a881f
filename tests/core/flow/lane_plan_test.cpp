#define CAF_SUITE core.lane_plan

#include "covey/core/flow/lane_plan.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <vector>

namespace lane_plan_test {

using namespace covey::core;

CAF_TEST(a small cluster has a lane for each worker) {
  CAF_CHECK_EQUAL(lane_count(8, 8, 2), 8U);
  CAF_CHECK_EQUAL(lane_count(8, 4, 2), 4U);
  CAF_CHECK_EQUAL(lane_count(2, 2, 4), 2U);
}

CAF_TEST(a node with one worker or of an older release gets no lanes) {
  CAF_CHECK_EQUAL(lane_count(8, 1, 2), 0U);
  CAF_CHECK_EQUAL(lane_count(1, 8, 2), 0U);
  CAF_CHECK_EQUAL(lane_count(8, 0, 2), 0U);
}

CAF_TEST(the lanes of a node do not grow with the cluster) {
  for (uint32_t workers : {2, 8, 64})
    for (uint32_t peers = 1; peers < 1'024; ++peers)
      CAF_REQUIRE_LESS_OR_EQUAL(lane_count(workers, workers, peers) * peers,
                                4 * workers);
}

CAF_TEST(each lane has its own worker and an even share of the senders) {
  for (uint32_t workers = 2; workers <= max_workers; ++workers)
    for (uint32_t lanes = 2; lanes <= workers; ++lanes) {
      lane_plan plan{lanes, workers, 7 * workers + lanes};
      std::vector<uint32_t> senders(lanes);
      for (uint32_t worker = 0; worker < workers; ++worker)
        ++senders.at(plan.lane_of(worker));
      for (uint32_t lane = 0; lane < lanes; ++lane)
        CAF_REQUIRE_EQUAL(plan.lane_of(plan.worker_of(lane)), lane);
      auto [least, most] = std::minmax_element(senders.begin(), senders.end());
      CAF_REQUIRE_LESS_OR_EQUAL(*most, *least + 1);
    }
}

CAF_TEST(with a lane per worker both ends use the same worker) {
  for (uint32_t lane = 0; lane < 8; ++lane)
    CAF_CHECK_EQUAL((lane_plan{8, 8, 3}.worker_of(lane)), lane);
}

} // namespace lane_plan_test
