// Runs one transaction across partitions at its gateway
// (docs/internals/design/transactions.md).

#pragma once

#include "covey/core/linearizable/transactions/step_channel.hpp"
#include "covey/core/linearizable/transactions/transaction_plan.hpp"
#include "covey/core/raft/group_state.hpp"

namespace covey::core {

/// The status `locked` means that no attempt has succeeded before the deadline.
/// With a failure, `may_have_run` says whether the transaction may commit.
using transaction_outcome = std::variant<operation_result, step_failure>;

/// Two-phase commit with locks, or two rounds of reads if nothing is written.
/// The driver may stop at any time: the partitions finish what it leaves.
/// `channel` outlives its callbacks, and `done` may be called at once.
void run_across_partitions(step_channel& channel, spanning_request x,
                           std::function<void(transaction_outcome)> done,
                           raft::planted_bug planted = raft::planted_bug::none);

} // namespace covey::core
