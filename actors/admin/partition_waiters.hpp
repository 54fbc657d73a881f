// Keyspace changes that are committed in an epoch, and wait for the logs of
// their partitions.

#pragma once

#include "covey/actors/admin/cluster_snapshot.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace covey {

/// Only the replies wait here. The changes go on without them.
class partition_waiters {
public:
  using callback = std::function<void(const epoch_outcome&)>;

  /// Calls `done` once the change of `outcome` is in effect, or with an error
  /// shortly before the deadline. It does so at once if the change has failed
  /// or the keyspace has no partitions.
  void add(const epoch_outcome& outcome, const std::string& keyspace,
           uint64_t deadline_us, callback done);
  /// Likewise for several keyspaces. The first error ends the wait.
  void add_all(const epoch_outcome& outcome,
               const std::vector<std::string>& keyspaces, uint64_t deadline_us,
               const callback& done);
  /// `now_ms` is monotonic.
  void poll(const cluster_snapshot& cluster, uint64_t now_ms);

private:
  struct waiter {
    epoch_outcome outcome;
    /// As of that outcome.
    core::keyspace keyspace;
    uint64_t deadline_us = 0;
    callback done;
  };

  static std::optional<epoch_outcome>
  result_of(const waiter& x, const cluster_snapshot& cluster, uint64_t now_ms);

  std::vector<waiter> waiters_;
};

} // namespace covey
