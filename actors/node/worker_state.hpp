// Counters and memory budgets as the actors of one event loop see them.

#pragma once

#include "covey/actors/node/latency_publisher.hpp"
#include "covey/actors/node/node_statistics.hpp"
#include "covey/core/flow/answer_budget.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>

namespace covey {

class request_gate;

/// The size of a cache line keeps the counters of two workers apart.
struct alignas(64) worker_state {
  using counter = std::atomic<uint64_t> node_counters::*;

  worker_state(const std::deque<worker_state>& workers, uint32_t position)
    : all(workers), index(position) {}

  /// Every worker of the node, including this one.
  const std::deque<worker_state>& all;
  const uint32_t index;
  /// Only for the worker's own thread. Its gateway sets it at every start.
  std::weak_ptr<request_gate> gate;
  /// Actors outside the event loops count on worker 0.
  node_counters counters;
  /// Only for the worker's own thread. Its gateway publishes the percentiles.
  latency_publisher latency{0};
  // Each worker has a share of the same three budgets.
  /// Responses held by replicas and coordinators. Reads beyond it are refused.
  std::shared_ptr<core::answer_budget> answers
    = std::make_shared<core::answer_budget>(256ull << 20);
  /// Responses that clients have not acknowledged yet.
  std::shared_ptr<core::answer_budget> answers_under_way
    = std::make_shared<core::answer_budget>(256ull << 20);
  /// Data that peers have not acknowledged yet.
  std::shared_ptr<core::answer_budget> links_under_way
    = std::make_shared<core::answer_budget>(512ull << 20);

  /// The number of workers in the node.
  uint32_t count() const {
    return static_cast<uint32_t>(all.size());
  }
  /// The sum of a counter over all workers.
  uint64_t total(counter field) const {
    uint64_t result = 0;
    for (const auto& x : all)
      result += (x.counters.*field).load(std::memory_order_relaxed);
    return result;
  }
  /// The highest value of a counter on any worker.
  uint64_t peak(counter field) const {
    uint64_t result = 0;
    for (const auto& x : all)
      result = std::max<uint64_t>(result, x.counters.*field);
    return result;
  }
  /// Client operations that the node has served, as coordinator or replica.
  uint64_t operations() const {
    return total(&node_counters::puts) + total(&node_counters::gets)
           + total(&node_counters::replica_operations);
  }
};

} // namespace covey
