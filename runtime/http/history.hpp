// The last minutes of a node, as curves for people.

#pragma once

#include "covey/actors/node/worker_state.hpp"

#include <chrono>
#include <cstdint>
#include <deque>

namespace covey::runtime {

/// Counts since the start, and levels, at one moment.
struct history_sample {
  /// Milliseconds since 1970.
  uint64_t at_ms = 0;
  uint64_t puts = 0;
  uint64_t gets = 0;
  uint64_t failed = 0;
  uint64_t refused = 0;
  uint64_t in_flight = 0;
  uint64_t p99_us = 0;
};

/// Ten minutes; the oldest first.
class history {
public:
  static constexpr auto period = std::chrono::seconds{5};
  static constexpr size_t max_samples = 121;

  /// Samples all workers of the node that `worker` belongs to.
  void add(const worker_state& worker, uint64_t at_ms) {
    samples_.push_back({at_ms, worker.total(&node_counters::puts),
                        worker.total(&node_counters::gets),
                        worker.total(&node_counters::failed),
                        worker.total(&node_counters::refused),
                        worker.total(&node_counters::inflight),
                        worker.peak(&node_counters::p99_us)});
    if (samples_.size() > max_samples)
      samples_.pop_front();
  }
  const std::deque<history_sample>& samples() const {
    return samples_;
  }

private:
  std::deque<history_sample> samples_;
};

} // namespace covey::runtime
