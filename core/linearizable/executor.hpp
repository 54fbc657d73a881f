// Runs batches at the leader of a partition.

#pragma once

#include "covey/core/linearizable/operation.hpp"
#include "covey/core/linearizable/retry_memory.hpp"
#include "covey/core/linearizable/row_sweeper.hpp"
#include "covey/core/linearizable/splits/partition_splits.hpp"
#include "covey/core/linearizable/transactions/participant.hpp"
#include "covey/core/raft/group_state.hpp"
#include "covey/core/values/procedure_table.hpp"

namespace covey::core {

struct executor_options {
  /// Must be set.
  const procedure_table* procedures = nullptr;
  /// Monotonic time.
  std::function<uint64_t()> now_us;
  /// A batch stops early after this time, or with this many bytes of results or
  /// of effects in the open entry.
  uint64_t batch_us = 10'000;
  size_t batch_bytes = 1 << 20;
  /// Of the rows that the copy of a split scans at a time.
  size_t split_page_bytes = 512 << 10;
  /// A small partition advises a merge once it has been idle for this long.
  uint64_t merge_idle_ms = 300'000;
  work_limits work;
  uint64_t request_retention_ms = 120'000;
  raft::planted_bug planted = raft::planted_bug::none;
};

struct executor_backlog {
  /// Of the open entry.
  size_t entry_bytes = 0;
  /// No stored key expires before this time. 0 until the first sweep.
  uint64_t next_expiry_ms = 0;
};

/// Commands run one after the other, and only their effects are replicated, so
/// they need not be deterministic. One executor lasts for one term.
class executor {
public:
  /// `stored` has all `last_index` entries of the log applied. It and `options`
  /// outlive the executor.
  executor(row_reader& stored, const executor_options& options, uint64_t term,
           uint64_t last_index);

  /// Returns the encoded results of at least the first item, or nothing if the
  /// sender has moved on to a later batch. The caller must not reveal them
  /// before the open entry is committed and its leadership is confirmed. They
  /// are empty if the context's meter has postponed the first operation.
  std::optional<std::string> run(const uuid& sender, const batch& x,
                                 execution_context context);
  bool has_chores(uint64_t date_ms, bool may_expire,
                  const feed_settings& feed = {},
                  const split_settings& split = {}) const;
  /// Deletes up to about `budget` expired or unreachable rows, and one more for
  /// each row of the open entry, so that deletion keeps up with any writes.
  /// Returns how many it deleted. Call it once for each entry.
  size_t do_chores(execution_context context, size_t budget);
  /// A large entry's chores are spread over several. No batch may run until
  /// they are done.
  bool owes_chores() const {
    return owed_chores_ > 0;
  }

  bool is_entry_full() const {
    return rows_.open_bytes() >= options_.batch_bytes;
  }
  executor_backlog backlog() {
    return {rows_.open_bytes(), rows_.notes().next_expiry_ms};
  }
  /// The effects of entry `index`; empty if nothing has changed.
  std::string seal(uint64_t index);
  /// The recorded changes of keys since the last call.
  std::vector<std::string> take_changes() {
    return rows_.kept_changes().take_encoded();
  }
  /// The members whose clients wait for feed records that now exist.
  std::set<uint32_t> take_feed_waiters() {
    return rows_.feed().take_woken();
  }
  /// The members whose operations have met a lock that has now been released.
  std::set<uint32_t> take_lock_waiters() {
    return rows_.notes().locks.take_woken();
  }
  std::vector<part_header> overdue_parts() const {
    return transactions_.intents().overdue(now_ms());
  }
  /// Where the copy of a split continues; empty if none is scanning.
  std::string next_copied_row() const {
    return splits_.next_copied_row();
  }
  split_report report_splits() const {
    return splits_.report();
  }
  void applied(uint64_t index) {
    rows_.applied(index);
  }

private:
  uint64_t now_ms() const {
    return options_.now_us() / 1000;
  }
  bool must_stop(size_t result_bytes) const;
  template <class Run, class Then>
  operation_result run_atomically(execution_context& context, Run run,
                                  Then on_success);
  template <class Run>
  operation_result run_atomically(execution_context& context, Run run);
  /// Fails the operation if a result of this size is too large.
  void limit_result(database& db, size_t bytes) const;
  /// Fails the operation if it has taken what a blocked client must get.
  void defer_if_overtaking(database& db, const command_list& x) const;
  /// Returns false if the operation was postponed.
  bool run_item(const batch& x, const batch_item& item,
                execution_context& context, std::string& results);
  void call(database& db, command_list& x, size_t index,
            std::string& replies) const;
  /// Nothing if the operation is malformed.
  std::optional<operation_result> run_encoded(std::string_view bytes,
                                              execution_context& context);
  operation_result run_operation(operation x, execution_context& context);
  operation_result run_commands(command_list& x, execution_context& context);
  operation_result run_pipeline(command_list& x, execution_context& context);
  /// For a `page_request` or `range_request`.
  operation_result run_page(const operation& x, execution_context context);
  operation_result run_feed(const feed_request& x, execution_context context);
  /// The `body_runner` of transactions across partitions.
  operation_result run_part(operation& x, execution_context& context,
                            const std::function<void(database&)>& on_success);
  /// Returns the encoded reply.
  std::string run_atomic(database& db, command_list& x) const;

  const executor_options& options_;
  uint64_t term_;
  leader_rows rows_;
  retry_memory retries_;
  row_sweeper sweeper_;
  partition_splits splits_;
  participant transactions_;
  uint64_t batch_end_us_ = 0;
  size_t owed_chores_ = 0;
  /// Not empty: the results of the batch for a retry, without its last reply.
  std::string kept_results_;
  // Small operations and their results reuse this memory.
  command_list commands_;
  std::string result_buffer_;
  /// What `commands_` has decoded, which bounds the memory that it keeps.
  size_t decoded_bytes_ = 0;
};

} // namespace covey::core
