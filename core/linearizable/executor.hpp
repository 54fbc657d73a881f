// Runs batches at the leader of a partition.

#pragma once

#include "covey/core/linearizable/eviction/evictor.hpp"
#include "covey/core/linearizable/operation_runner.hpp"
#include "covey/core/linearizable/retry_memory.hpp"
#include "covey/core/linearizable/row_sweeper.hpp"
#include "covey/core/linearizable/session_sweeper.hpp"
#include "covey/core/linearizable/splits/partition_splits.hpp"
#include "covey/core/linearizable/transactions/participant.hpp"
#include "covey/core/linearizable/view_source.hpp"

namespace covey::core {

struct executor_backlog {
  /// Of the open entry.
  size_t entry_bytes = 0;
  /// No stored key expires before this time. 0 until the first sweep.
  uint64_t next_expiry_ms = 0;
};

/// How an executor has run a batch.
enum class batch_run : uint8_t {
  /// On the pending writes. A batch of writes has stored its results.
  on_overlay,
  on_applied_rows,
  /// As `on_overlay`, for writes that have changed no row and stored nothing.
  unlogged,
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
  /// sender has moved on or given up long ago. The caller must not reveal them
  /// before its leadership is confirmed, nor, unless it ran on the applied
  /// rows, before the open entry is committed. They are empty if the context's
  /// meter has postponed the first operation.
  std::optional<std::string> run(const uuid& sender, const batch& x,
                                 const host_context& host);
  batch_run last_run() const {
    return last_run_;
  }
  /// Whether the next batch of plain reads can, if its context allows it.
  bool may_read_applied_rows() const {
    return rows_.plain_reads.is_usable();
  }
  /// Of the last `run`. A batch whose results were remembered took no time.
  execution_times take_times() {
    return runner_.timer.take();
  }
  bool has_chores(uint64_t date_ms, bool may_expire,
                  const feed_settings& feed = {},
                  const split_settings& split = {},
                  const eviction_settings& eviction = {}) const;
  /// Deletes up to about `budget` expired or unreachable rows, and one more for
  /// each row of the open entry, so that deletion keeps up with any writes.
  /// Returns how many it deleted. Call it once for each entry.
  size_t do_chores(const host_context& host, size_t budget);
  /// A large entry's chores are spread over several. No batch may run until
  /// they are done.
  bool owes_chores() const {
    return owed_chores_ > 0 || (evictor_.is_behind() && splits_.may_sweep());
  }
  /// The chores that end idle pins and overdue transactions. They scan no rows.
  bool has_abandoned_work() const;
  void release_abandoned_work(const host_context& host);
  session_sweeper& sessions() {
    return sessions_;
  }
  uint64_t take_evictions() {
    return evictor_.take_count();
  }
  std::optional<room_claim> claim_room() const {
    return evictor_.claim();
  }

  bool is_entry_full() const {
    return rows_.open_bytes() >= options_.batch_bytes;
  }
  executor_backlog backlog() {
    return {rows_.open_bytes(), rows_.notes().next_expiry_ms};
  }
  /// As in `leader_rows`. `seal` must follow before any other operation runs.
  std::vector<raft::entry> cut_pieces() {
    return rows_.cut_pieces(options_.piece_bytes);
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
  lock_report report_locks() const {
    return transactions_.report(now_ms());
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
  /// All chores but eviction.
  size_t delete_rows(const execution_context& context, size_t budget);
  bool has_rows_to_delete(uint64_t date_ms, bool may_expire,
                          const feed_settings& feed,
                          const split_settings& split) const;
  /// A step of a transaction, a split or a merge.
  operation_result run_step(operation x, execution_context& context);
  std::string run_items(const batch& x, execution_context& context);
  /// Returns false if the operation was postponed.
  bool run_item(const batch& x, const batch_item& item,
                execution_context& context, std::string& results);

  const executor_options& options_;
  leader_rows rows_;
  retry_memory retries_;
  session_sweeper sessions_{rows_, options_.request_retention_ms, now_ms()};
  row_sweeper sweeper_;
  evictor evictor_{rows_, sweeper_, options_.now_us};
  partition_splits splits_;
  participant transactions_;
  operation_runner runner_;
  /// Of the current item. The next one reuses its memory.
  operation_result result_;
  size_t owed_chores_ = 0;
  batch_run last_run_ = batch_run::on_overlay;
  /// Not empty: the results of the batch for a retry, without its last reply.
  std::string kept_results_;

public:
  view_source views{rows_, evictor_, splits_, options_.planted};
};

} // namespace covey::core
