// Response times of the members, as one coordinator observes them.

#pragma once

#include "covey/core/flow/usual_latency.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace covey::core {

class replica_latencies {
public:
  /// Estimates decay at this interval, so that a slow member is tried again.
  static constexpr uint64_t decay_interval_us = 10'000'000;

  void resize(size_t members) {
    rows_.resize(members);
  }
  void reset(size_t member) {
    rows_[member] = {};
  }
  void add_read(size_t member, uint64_t took_us) {
    if (took_us > 0)
      rows_[member].reads.add(took_us);
  }
  void add_write(size_t member, uint64_t took_us) {
    auto& mean = rows_[member].write_mean_us;
    mean = mean == 0 ? took_us : mean - mean / 8 + took_us / 8;
  }
  /// 0 without samples.
  uint64_t read_mean_us(size_t member) const {
    return rows_[member].reads.mean_us();
  }
  /// As of the last tick; UINT64_MAX with too few samples.
  uint64_t read_p99_us(size_t member) const {
    return rows_[member].read_p99_us;
  }
  /// Time until a write is durable; 0 without samples.
  uint64_t write_mean_us(size_t member) const {
    return rows_[member].write_mean_us;
  }
  void tick(uint64_t now_us) {
    for (auto& x : rows_)
      x.read_p99_us = x.reads.p99_us().value_or(UINT64_MAX);
    if (now_us >= decayed_us_ && now_us < decayed_us_ + decay_interval_us)
      return;
    decayed_us_ = now_us;
    for (auto& x : rows_)
      x.reads.age();
  }

private:
  struct row {
    usual_latency reads;
    uint64_t read_p99_us = UINT64_MAX;
    uint64_t write_mean_us = 0;
  };

  std::vector<row> rows_;
  uint64_t decayed_us_ = 0;
};

} // namespace covey::core
