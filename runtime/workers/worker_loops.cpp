#include "covey/runtime/workers/worker_loops.hpp"

#include "covey/core/flow/lane_plan.hpp"
#include "covey/runtime/workers/worker_broker.hpp"

#include <algorithm>
#include <cmath>
#include <future>

namespace covey::runtime {

uint32_t worker_count(uint32_t configured, double usable_cores) {
  if (configured != 0)
    return configured;
  // The other half is for the network stack, the log's syncs and compaction.
  return static_cast<uint32_t>(
    std::clamp<double>(std::round(usable_cores / 2), 1, core::max_workers));
}

worker_loops::worker_loops(caf::actor_system& sys, uint32_t count) {
  for (uint32_t i = 0; i < count; ++i) {
    auto& loop
      = i == 0 ? *network::default_broker(sys).loop : start_loop(sys, i);
    brokers_.push_back(spawn_worker_broker(sys, i, loop));
    if (count > 1)
      lane_brokers_.push_back(spawn_worker_broker(sys, i, loop));
  }
}

polling_loop& worker_loops::start_loop(caf::actor_system& sys,
                                       uint32_t worker) {
  auto& x = threads_.emplace_back();
  x.loop = std::make_unique<polling_loop>(&sys, worker);
  x.keeps_running = x.loop->make_supervisor();
  std::promise<void> started;
  auto ready = started.get_future();
  x.thread = std::thread{
    [loop = x.loop.get(), started = std::move(started)]() mutable {
      loop->thread_id(std::this_thread::get_id());
      started.set_value();
      loop->run();
    }};
  ready.wait();
  return *x.loop;
}

worker_loops::~worker_loops() {
  for (const auto* all : {&brokers_, &lane_brokers_})
    for (const auto& place : *all)
      stop_worker_broker(place);
  for (auto& x : threads_)
    x.keeps_running.reset();
  for (auto& x : threads_)
    x.thread.join();
}

std::vector<event_loop*> worker_loops::loops() const {
  std::vector<event_loop*> result;
  result.reserve(brokers_.size());
  for (const auto& place : brokers_)
    result.push_back(place.loop);
  return result;
}

std::vector<loop_monitor::poster> worker_loops::posters() const {
  std::vector<loop_monitor::poster> result;
  result.reserve(brokers_.size());
  for (auto* loop : loops())
    result.emplace_back([loop](std::function<void()> function) {
      loop->post(std::move(function));
    });
  return result;
}

} // namespace covey::runtime
