#define CAF_SUITE runtime.workers

#include "covey/runtime/loop_monitor.hpp"
#include "covey/runtime/workers/connection_balance.hpp"
#include "covey/runtime/workers/worker_loops.hpp"

#include <caf/test/unit_test.hpp>

#include <functional>
#include <vector>

namespace workers_test {

using namespace covey::runtime;

CAF_TEST(the default number of workers is half of the usable processors) {
  CAF_CHECK_EQUAL(worker_count(0, 8), 4U);
  CAF_CHECK_EQUAL(worker_count(0, 3), 2U);
  CAF_CHECK_EQUAL(worker_count(0, 2), 1U);
  CAF_CHECK_EQUAL(worker_count(0, 0.1), 1U);
  CAF_CHECK_EQUAL(worker_count(0, 256), 64U);
  CAF_CHECK_EQUAL(worker_count(5, 2), 5U);
}

CAF_TEST(a new connection goes to the worker with the fewest) {
  connection_balance balance{3};
  std::vector<std::vector<connection_balance::assignment>> open(3);
  auto connect = [&](int count) {
    for (auto i = 0; i < count; ++i) {
      auto chosen = balance.assign();
      open.at(chosen.worker).push_back(chosen);
    }
  };
  connect(12);
  open[1].clear();
  connect(4);
  for (const auto& connections : open)
    CAF_CHECK_EQUAL(connections.size(), 4U);
}

CAF_TEST(connections stay together until their group is complete or busy) {
  std::vector<uint32_t> permille(3);
  connection_balance balance{3, {4, [&permille](uint32_t worker) {
                                   return permille.at(worker);
                                 }}};
  std::vector<connection_balance::assignment> open;
  auto connect = [&](int count) {
    std::string workers;
    for (auto i = 0; i < count; ++i)
      workers += std::to_string(open.emplace_back(balance.assign()).worker);
    return workers;
  };
  CAF_CHECK_EQUAL(connect(6), "000011");
  permille[1] = 900;
  CAF_CHECK_EQUAL(connect(6), "222211");
  CAF_CHECK_EQUAL(connect(3), "201");
}

CAF_TEST(one blocked loop makes the node count as blocked) {
  std::function<void()> held;
  loop_monitor monitor;
  monitor.attach({[](const std::function<void()>& probe) {
                    probe();
                  },
                  [&held](const std::function<void()>& probe) {
                    held = probe;
                  }});
  CAF_CHECK(!monitor.is_blocked(0));
  CAF_CHECK(monitor.is_blocked(loop_monitor::timeout_ms));
  held();
  CAF_CHECK(!monitor.is_blocked(2 * loop_monitor::timeout_ms));
}

} // namespace workers_test
