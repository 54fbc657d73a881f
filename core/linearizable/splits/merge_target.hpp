// The part that the leader of the target has in a merge.

#pragma once

#include "covey/core/linearizable/operation.hpp"
#include "covey/core/linearizable/retry_memory.hpp"
#include "covey/core/linearizable/splits/owned_range.hpp"
#include "covey/core/raft/group_state.hpp"

namespace covey::core {

/// Keeps the source's chunk in one row until an epoch has decided the merge.
/// The keys are then added in one entry, without feed records.
class merge_target {
public:
  /// The references outlive this object.
  merge_target(leader_rows& rows, owned_range& range, retry_memory& retries,
               raft::planted_bug planted)
    : rows_(rows), range_(range), retries_(retries), planted_(planted) {}

  /// The status names a sequence other than 0 while the target is not ready.
  operation_result run_import(const import_request& x,
                              const execution_context& context);
  /// Adds or drops the chunk of a merge that has ended. It must be called
  /// before `owned_range::follow`.
  void follow(const execution_context& context) {
    if (range_.state().what == range_state::phase::merging
        && range_.state().split != context.split.split)
      finish(context);
  }

private:
  void finish(execution_context context);
  void add_rows(const split_chunk& x);

  leader_rows& rows_;
  owned_range& range_;
  retry_memory& retries_;
  raft::planted_bug planted_;
};

} // namespace covey::core
