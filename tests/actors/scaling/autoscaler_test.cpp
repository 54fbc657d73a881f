// The autoscaler: what it tells of its node, and whom it asks for what.

#define CAF_SUITE actors.autoscaler

#include "covey/actors/scaling/autoscaler.hpp"
#include "covey/core/cluster/scaling/scaling_basis.hpp"
#include "covey/tests/actors/fixture.hpp"

#include <spdlog/sinks/ostream_sink.h>

#include <sstream>

namespace autoscaler_test {

using namespace covey;

namespace {

struct autoscaler_fixture : test::node_fixture {
  autoscaler_fixture() : keeper(play_epoch_keeper()), flusher(play_flusher()) {
    config.every_ms = 1'000;
    config.policy.patience = {0, 0, 0};
    auto workers = std::make_shared<node_context>(view, 0, 1, 2);
    workers->wall_us = node->wall_us;
    workers->log = std::make_shared<spdlog::logger>(
      "test", std::make_shared<spdlog::sinks::ostream_sink_st>(log));
    node = workers;
    node->process = [this] {
      return time;
    };
    flusher.figures = {{{"table_bytes", 10}, {"disk_free_bytes", 90}}};
  }
  void start(bool with_program) {
    if (with_program)
      config.program
        = keep(sys.spawn([this](scaling_program_actor::pointer)
                           -> scaling_program_actor::behavior_type {
            return {
              [this](const scaling_call& x) {
                if (x.empty())
                  return missing;
                calls.push_back(x);
                return failure;
              },
              [](tick_atom) {},
            };
          }));
    aut = keep(sys.spawn(autoscaler, config, node_context_ptr{node},
                         flusher.handle, keeper.handle));
    tick(2);
  }
  /// One second each.
  void tick(int n = 1) {
    for (int i = 0; i < n; ++i) {
      caf::anon_send(aut, tick_atom::value);
      sched.run();
      pass_ms(1'000);
    }
  }
  /// All members go by an epoch with this duty.
  void adopt(const core::scaling_duty& duty) {
    auto next = node->newest_view()->epoch();
    ++next.id.number;
    next.scales = duty;
    caf::anon_send(aut, view_atom::value,
                   view_ptr{std::make_shared<const core::cluster_view>(
                     std::make_shared<const core::epoch>(next))});
    sched.run();
  }
  template <class Change>
  const Change& proposed(size_t i) const {
    CAF_REQUIRE(keeper.proposals.size() > i);
    return std::get<Change>(keeper.proposals[i].change);
  }
  void others_are(uint32_t busy_permille) {
    for (core::member_index m = 1; m < 3; ++m)
      node->cluster.peers[m].told.set({true, busy_permille, 1, 1, 10, 90});
  }

  test::played_epoch_keeper& keeper;
  test::played_flusher& flusher;
  std::ostringstream log;
  autoscaler_config config;
  process_time time{0, 2, {}};
  autoscaler_actor aut;
  std::vector<scaling_call> calls;
  std::string failure;
  /// Why there is no program.
  std::string missing;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(autoscaler_tests, autoscaler_fixture)

CAF_TEST(every node tells what it has to do) {
  start(false);
  time.used_us += 1'000'000;
  node->worker.counters.puts += 30;
  tick();
  auto told = node->cluster.peers[0].told.get();
  CAF_CHECK(told.known);
  // One of two processors.
  CAF_CHECK_EQUAL(told.busy_permille, 500u);
  CAF_CHECK_EQUAL(told.requests_per_s, 30u);
  CAF_CHECK_EQUAL(told.disk_free, 90u);
  tick(5);
  CAF_CHECK(keeper.proposals.empty());
}

CAF_TEST(one with a program offers itself) {
  start(true);
  CAF_CHECK(proposed<core::name_scaler>(0).who == node->me().id);
}

CAF_TEST(a node that is down is said to be and stops nobody who is named) {
  node->cluster.peers[2].health = static_cast<uint8_t>(core::health::down);
  start(true);
  core::scaling_duty duty;
  duty.who = node->me().id;
  adopt(duty);
  others_are(100);
  tick();
  CAF_CHECK_EQUAL(node->cluster.scaling()->why,
                  "n3 is not up: start it, or remove it");
}

CAF_TEST(every node tells what the number of nodes goes by) {
  config.policy.goals.most_nodes = 7;
  config.policy.calendar
    = {core::parse_calendar_entry("daily 00:00-24:00 least 5").value()};
  start(false);
  auto report = *node->cluster.scaling();
  CAF_CHECK_EQUAL(report.why, core::no_scaling_program);
  CAF_REQUIRE(!report.news.empty());
  auto basis = core::parse_scaling_basis(report.news.front().text);
  CAF_REQUIRE(basis.has_value());
  CAF_CHECK_EQUAL(basis->goals.most_nodes, 7u);
  CAF_CHECK_EQUAL(basis->hours.least_nodes, 5u);
}

CAF_TEST(a program that is missing is told at once) {
  missing = "/x was not found or is not executable";
  start(true);
  CAF_CHECK(calls.empty());
  CAF_CHECK_EQUAL(node->cluster.scaling()->news.back().text,
                  "autoscale.program " + missing);
}

CAF_TEST(an order is decided first and then carried out) {
  start(true);
  core::scaling_duty duty;
  duty.who = node->me().id;
  adopt(duty);
  others_are(900);
  time.used_us += 1'900'000;
  keeper.proposals.clear();
  tick();
  const auto& order = proposed<core::order_scaling>(0).what;
  CAF_CHECK(order.what == core::scaling::add);
  CAF_CHECK_EQUAL(order.members, 4u);
  CAF_CHECK(calls.empty());
  duty.order = order;
  duty.order.since = {1, 2};
  failure = "exited with code 1";
  adopt(duty);
  tick();
  CAF_REQUIRE_EQUAL(calls.size(), 1u);
  CAF_CHECK_EQUAL(calls[0].at("COVEY_SCALING"), "add");
  auto report = *node->cluster.scaling();
  CAF_REQUIRE(!report.news.empty());
  CAF_CHECK(report.news.back().text.find("exited with code 1")
            != std::string::npos);
}

CAF_TEST(a change that is refused is told) {
  start(true);
  core::scaling_duty duty;
  duty.who = node->me().id;
  adopt(duty);
  others_are(900);
  time.used_us += 1'900'000;
  keeper.outcome = epoch_failure(errc::unavailable, "1 of 3 can be reached");
  tick();
  CAF_CHECK_EQUAL(node->cluster.scaling()->why, "1 of 3 can be reached");
}

CAF_TEST(a saturated event loop is busy however many cores are idle) {
  time.cores = 16;
  start(false);
  auto busy_after
    = [this](uint64_t ran_ms, uint64_t polled_ms, uint64_t queued_ms) {
        time.used_us += ran_ms * 1000;
        time.loops.resize(1);
        time.loops[0].used_us += ran_ms * 1000;
        time.loops[0].polled_us += polled_ms * 1000;
        time.loops[0].queued_us += queued_ms * 1000;
        tick();
        return node->cluster.peers[0].told.get().busy_permille;
      };
  CAF_CHECK_EQUAL(busy_after(1000, 0, 0), 1000u);
  CAF_CHECK_EQUAL(busy_after(400, 0, 600), 1000u);
  CAF_CHECK_EQUAL(busy_after(1000, 800, 0), 200u);
  CAF_CHECK_EQUAL(busy_after(5, 0, 500), 10u);
  CAF_CHECK_EQUAL(busy_after(0, 0, 1000), 0u);
}

CAF_TEST(requests and latency of all workers are reported) {
  start(false);
  node_context second{*node, 1};
  node->worker.counters.puts += 30;
  node->worker.counters.p99_us = 500;
  second.worker.counters.gets += 12;
  second.worker.counters.p99_us = 700;
  tick();
  auto told = node->cluster.peers[0].told.get();
  CAF_CHECK_EQUAL(told.requests_per_s, 42u);
  CAF_CHECK_EQUAL(told.p99_us, 700u);
}

CAF_TEST(a hot worker makes the node busy and is logged once) {
  time.loops.resize(2);
  start(false);
  for (int i = 0; i < 3; ++i) {
    time.used_us += 1'000'000;
    time.loops[0].used_us += 100'000;
    time.loops[1].used_us += 900'000;
    tick();
  }
  CAF_CHECK_EQUAL(node->cluster.peers[0].told.get().busy_permille, 900u);
  CAF_CHECK_EQUAL(node->statistics.worker_permille[0].load(), 100u);
  CAF_CHECK_EQUAL(node->statistics.worker_permille[1].load(), 900u);
  auto text = log.str();
  auto first = text.find("worker 1 is at 90 %");
  CAF_CHECK(first != std::string::npos);
  CAF_CHECK_EQUAL(text.rfind("worker 1 is at 90 %"), first);
}

CAF_TEST(workers that share a processor add up) {
  time.cores = 1;
  time.loops.resize(2);
  start(false);
  time.used_us += 800'000;
  for (auto& loop : time.loops)
    loop.used_us += 400'000;
  tick();
  CAF_CHECK_EQUAL(node->cluster.peers[0].told.get().busy_permille, 800u);
  CAF_CHECK_EQUAL(log.str(), "");
}

CAF_TEST(free space inside table files counts as free) {
  flusher.figures
    = {{{"table_bytes", 80}, {"reusable_bytes", 50}, {"disk_free_bytes", 20}}};
  start(false);
  auto told = node->cluster.peers[0].told.get();
  CAF_CHECK_EQUAL(told.disk_used, 30u);
  CAF_CHECK_EQUAL(told.disk_free, 70u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace autoscaler_test
