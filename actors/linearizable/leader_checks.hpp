// Confirms the leaders whose views other workers have read.

#pragma once

#include "covey/actors/linearizable/replica_set.hpp"
#include "covey/core/linearizable/batch_router.hpp"

namespace covey {

/// A check passes neither the router nor the executor, so no long operation
/// delays it. It needs the same round as a read that the leader has run.
class leader_checks {
public:
  struct check {
    /// As in `routed_request`.
    uint64_t ticket = 0;
    core::partition_id partition;
    /// As in `view_terms`.
    uint64_t leadership = 0;
    uint64_t deadline_ms = 0;
  };

  explicit leader_checks(core::raft::planted_bug planted) : planted_(planted) {}

  // `replicas` is null while they are stopped.
  void add(const check& x, replica_set* replicas);
  /// Call it after each turn. A check that fails ends with `no_leader`.
  void collect(replica_set* replicas, uint64_t now_ms,
               std::vector<core::routed_completion>& out);
  bool empty() const {
    return open_.empty();
  }

private:
  struct open_check : check {
    /// Empty if the leadership had ended.
    std::optional<uint64_t> round;
  };

  core::raft::planted_bug planted_;
  std::vector<open_check> open_;
};

} // namespace covey
