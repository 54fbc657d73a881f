// How the drivers of transactions reach the partitions.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/feature.hpp"
#include "covey/core/linearizable/operation.hpp"

namespace covey::core {

/// A step has had no reply. With `maybe_written`, it may have run.
using step_failure = request_failure;

using step_outcome = std::variant<step_reply, step_failure>;

/// Callbacks never run within the call that takes them.
class step_channel {
public:
  virtual ~step_channel() = default;

  /// Null if it no longer has partitions.
  virtual const keyspace* find_keyspace(uint32_t id) const = 0;
  /// Monotonic.
  virtual uint64_t now_ms() const = 0;
  /// From this node to the most distant member that it is connected to.
  virtual uint32_t round_trip_ms() const {
    return 0;
  }
  lock_timeouts timeouts() const {
    return lock_timeouts{round_trip_ms()};
  }
  virtual request_id new_attempt_id() = 0;
  /// Runs the step at most once. It waits for locks, and follows splits and
  /// merges, until the deadline.
  virtual void send(uint32_t keyspace, const part_address& to,
                    transaction_step x, uint64_t deadline_ms,
                    std::function<void(step_outcome)> done)
    = 0;
  /// Calls `f` after a short pause.
  virtual void later(std::function<void()> f) = 0;
};

} // namespace covey::core
