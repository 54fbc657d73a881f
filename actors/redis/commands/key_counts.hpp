// The number of keys in each database, for INFO.

#pragma once

#include "covey/actors/redis/session/command_runner.hpp"

#include <deque>
#include <optional>

namespace covey::redis {

/// Runs DBSIZE on demand and remembers the results, so that INFO needs neither
/// a majority nor a scan.
class key_counts {
public:
  key_counts(redis_host& host, command_runner& runner, bool is_for_cluster_port)
    : host_(host), runner_(runner), is_for_cluster_port_(is_for_cluster_port) {}

  /// Starts the counts that are due. Calls `done` when all have ended, or after
  /// a short time.
  void refresh(std::function<void()> done);
  /// The last result, if there is one.
  std::optional<int64_t> of(size_t database) const;
  void tick();

private:
  struct count {
    std::optional<int64_t> keys;
    /// Null unless DBSIZE is running. False cancels it.
    std::shared_ptr<bool> is_wanted;
    bool scans = false;
    uint64_t started_us = 0;
    uint64_t due_us = 0;
  };

  void start(size_t database);
  void release_waiting();

  redis_host& host_;
  command_runner& runner_;
  bool is_for_cluster_port_;
  /// Callbacks refer to the elements, so it only grows.
  std::deque<count> counts_;
  /// With their deadlines.
  std::deque<std::pair<uint64_t, std::function<void()>>> waiting_;
};

/// Only the first worker uses them.
struct port_key_counts {
  port_key_counts(redis_host& host, command_runner& runner)
    : all(host, runner, false), own(host, runner, true) {}

  key_counts all;
  /// For the cluster port.
  key_counts own;
};

} // namespace covey::redis
