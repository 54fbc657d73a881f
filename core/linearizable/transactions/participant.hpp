// The part that the leader of a partition has in transactions across them.

#pragma once

#include "covey/core/linearizable/operation.hpp"
#include "covey/core/linearizable/retry_memory.hpp"
#include "covey/core/linearizable/transactions/intent_table.hpp"
#include "covey/core/raft/group_state.hpp"

namespace covey::core {

/// Runs a native transaction or a list of commands as one atomic operation. If
/// it succeeds, the function is called before the changes are kept.
using body_runner
  = std::function<operation_result(operation& body, execution_context& context,
                                   const std::function<void(database&)>&)>;

/// Executes the steps. It lasts for one term, and times are monotonic.
class participant {
public:
  /// Of the rows that one part writes.
  static constexpr size_t max_effect_bytes = 16 << 20;
  static constexpr size_t max_effect_rows = 100'000;

  /// `rows` and `retries` outlive this object.
  participant(leader_rows& rows, retry_memory& retries, body_runner run_body,
              uint64_t term, uint64_t now_ms, raft::planted_bug planted);

  /// The status is `ok` unless the step must be sent again, or the rows are
  /// damaged. Errors of the body are in the `step_reply`.
  operation_result run(transaction_step x, execution_context context,
                       uint64_t now_ms);

  lock_report report(uint64_t now_ms) const {
    return intents_.report(now_ms);
  }
  intent_table& intents() {
    return intents_;
  }
  const intent_table& intents() const {
    return intents_;
  }

private:
  step_reply run_step(transaction_step& x, execution_context& context,
                      uint64_t now_ms);
  /// Calls `on_success` as a `body_runner` does, and adds the places of all
  /// keys that are used to `touched`.
  step_reply evaluate(const transaction_step& x, operation& body,
                      execution_context& context,
                      std::set<std::string>& touched,
                      const std::function<void(database&)>& on_success);
  /// Runs the body for `evaluate`, under the step's `replay` if it has one.
  void run_body(const transaction_step& x, operation& body,
                execution_context& context,
                const std::function<void(database&)>& on_success,
                step_reply& out);
  /// Has the blocked client's node told when one of the keys changes.
  void note_waiter(uint64_t waiter, const std::set<std::string>& places,
                   bool leaves_lines);
  step_reply read(const transaction_step& x, operation& body,
                  execution_context& context);
  /// The reply to a prepare that has met a lock or a reservation.
  step_reply refuse_prepare(const part_id& id, bool may_wait) const;
  step_reply prepare(transaction_step& x, operation& body,
                     execution_context& context, uint64_t now_ms);
  /// The reply if a new part may take no locks now.
  std::optional<step_reply> admit_locks(const transaction_step& x);
  step_reply prepare_again(transaction_step& x, operation& body,
                           execution_context& context);
  step_reply prepare_body(const transaction_step& x, operation& body,
                          execution_context& context, intent& out);
  step_reply prepare_pin(const pin_request& x, intent& out, uint64_t now_ms);
  step_reply use_pin(const pin_request& x, uint64_t now_ms);
  step_reply decide(transaction_step& x, const execution_context& context,
                    uint64_t now_ms);

  leader_rows& rows_;
  retry_memory& retries_;
  body_runner run_body_;
  uint64_t term_;
  raft::planted_bug planted_;
  intent_table intents_;
};

} // namespace covey::core
