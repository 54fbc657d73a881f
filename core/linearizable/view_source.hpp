// What a leader's executor allows the readers of its published view.

#pragma once

#include "covey/core/linearizable/eviction/evictor.hpp"
#include "covey/core/linearizable/splits/partition_splits.hpp"
#include "covey/core/linearizable/view_executor.hpp"

namespace covey::core {

/// Applies the host's settings, and adds the range that is then served.
execution_context follow_host(const host_context& host, evictor& eviction,
                              partition_splits& splits);

class view_source {
public:
  /// The references are parts of the same executor.
  view_source(leader_rows& rows, evictor& eviction, partition_splits& splits,
              raft::planted_bug planted)
    : rows_(rows), evictor_(eviction), splits_(splits), planted_(planted) {}

  /// Whether other threads may read the applied rows, given a `basis` that was
  /// returned since this was last false.
  bool is_allowed() const;
  /// Like a batch, this may add to the open entry. Empty unless `is_allowed`.
  std::optional<read_basis> basis(const host_context& host);
  /// Takes the usage out of `x`.
  void note_usage(read_usage& x);

private:
  leader_rows& rows_;
  evictor& evictor_;
  partition_splits& splits_;
  raft::planted_bug planted_;
};

} // namespace covey::core
