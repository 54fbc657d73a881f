// What a replica does while it leads: from queued batches to responses.

#pragma once

#include "covey/actors/linearizable/change_reporter.hpp"
#include "covey/actors/linearizable/leader_work.hpp"
#include "covey/actors/linearizable/partition_store.hpp"
#include "covey/actors/linearizable/read_ahead.hpp"
#include "covey/actors/linearizable/view_publisher.hpp"
#include "covey/actors/node/operation_queue.hpp"
#include "covey/actors/node/partition_report.hpp"
#include "covey/core/linearizable/run_planner.hpp"

#include <deque>
#include <set>

namespace covey {

using addressed_response = std::pair<core::member_index, core::batch_response>;

/// What the leaders of one host share in a turn.
struct turn_budget {
  uint64_t end_us = 0;
  /// Rows that sweepers may still delete in this tick.
  size_t chores = 0;
  /// Long operations that may still start.
  size_t long_operations = 0;
  /// Bulk batches that may still start in this turn.
  size_t bulk_batches = 0;
  /// False while writes wait for the write-out.
  bool may_write = true;
  /// Writes may wait for a running sync, because the next one begins only when
  /// this host asks for it.
  bool may_await_sync = false;
  /// Reading a row does not wait for the disk.
  bool rows_are_cached = true;
  /// Adds up over turns.
  partition_activity activity;
};

/// Queues a batch, replacing an earlier one of the same sender and lane.
void queue_batch(std::vector<received_batch>& queue, received_batch x);
/// Moves the batches that may start now to `out`, in their order.
void take_runnable(std::vector<received_batch>& queue,
                   std::vector<received_batch>& out, turn_budget& budget,
                   bool may_write);
/// Sets the part of the context that follows from the logged settings.
void apply_settings(const core::partition_settings& settings,
                    core::host_context& context);

/// Lasts for one term. It runs batches on the event loop if they cannot take
/// long or wait for the disk, and otherwise lends its executor to a helper
/// until that is done.
class partition_leader {
public:
  struct services {
    partition_store& store;
    /// As in `replica_set_options`.
    std::atomic<uint64_t>& copied_bytes;
    job_queue& jobs;
    const core::executor_options& execution;
    /// Called on the host after a helper's run, even if the leader is gone.
    std::function<void(core::partition_id, bool was_long)> on_returned;
    /// Sends a notice to the host of a replica.
    std::function<void(core::raft::voter_id, core::batch_response)> notify;
    std::shared_ptr<change_queue> changes;
    /// The ID of the partition's keyspace.
    std::function<uint32_t(core::partition_id)> keyspace_of;
    std::shared_ptr<operation_queue> large_queue;
    size_t max_large_operations = 0;
    host_views& views;
    /// The spaces with unrepaired damage, and whether all of that is lost.
    std::map<uint32_t, bool> damaged_spaces{};
    /// Sorted. Null while the `session_sweeper` must not run.
    std::shared_ptr<const std::vector<core::uuid>> members{};
    /// When the host last ticked.
    uint64_t ticked_us = 0;
    /// The partitions whose feed must keep to the default size limit, because
    /// of a size quota or a replica's disk. For the others it does not apply.
    std::set<core::partition_id> cramped_feeds{};
  };

  /// `host` and `raft` outlive the leader, which serves.
  partition_leader(const services& host, core::raft::node& raft,
                   core::partition_id id, uint32_t space);
  ~partition_leader();
  partition_leader(const partition_leader&) = delete;
  partition_leader& operator=(const partition_leader&) = delete;

  bool is_closed() const {
    return settings_.is_closed;
  }
  /// As of the last entry.
  const core::split_report& splits() const {
    return splits_;
  }
  const core::lock_report& locks() const {
    return locks_;
  }
  const std::optional<core::room_claim>& room() const {
    return room_;
  }
  const std::vector<core::part_header>& overdue_parts() const {
    return overdue_parts_;
  }
  /// How long the oldest expired key has been waiting for its deletion.
  uint64_t expiry_lag_ms(uint64_t date_ms) const {
    return next_expiry_ms_ != 0 && next_expiry_ms_ < date_ms
             ? date_ms - next_expiry_ms_
             : 0;
  }
  /// A long operation is running, or waits for its turn.
  bool is_busy() const {
    return runs_->is_busy();
  }
  /// Whether plain reads may run beside the executor, which is on a helper for
  /// long. Their responses go to `hold`.
  bool is_bypassed() const {
    return runs_->is(phase::lent) && runs_->runs_long()
           && view_.terms() != nullptr;
  }
  view_publisher& view() {
    return view_;
  }
  /// Whether this batch is being executed.
  bool has(const received_batch& x) const;
  /// Returns true if a script was running, and will be rolled back.
  bool kill_script() {
    return work_->meter().kill_script();
  }
  /// Whether `execute` would make progress on the queue or an open entry.
  bool has_work(const std::vector<received_batch>& queue,
                const turn_budget& budget) const;
  bool has_chores(uint64_t date_ms, bool may_expire,
                  const core::eviction_limits& limits) const;

  /// Proposes `settings` if their epoch is newer than that of the logged ones.
  /// Then runs queued batches and chores, and proposes the effects as one
  /// entry. Raft must be serving.
  void execute(std::vector<received_batch>& queue,
               const core::partition_settings& settings,
               core::host_context context, turn_budget& budget);
  /// Keeps the response to a plain read until a new round is confirmed.
  void hold(addressed_response x);
  /// `has_date`: the node's clock can be trusted.
  void tick(bool has_date);
  /// Appends the responses that may leave now.
  void release(std::vector<addressed_response>& out);
  /// Responds to all batches, because the term has ended.
  void abandon(std::vector<addressed_response>& out);

private:
  using phase = core::run_planner::phase;
  using queue_place = std::shared_ptr<operation_queue::place>;
  /// Results that wait until `index` is applied and `round` is confirmed.
  struct held_response {
    uint64_t index = 0;
    uint64_t round = 0;
    addressed_response response;
    queue_place memory;
  };

  bool is_log_congested() const;
  bool has_session_chores() const;
  /// Starts a new term once its executor would probably meet no damage.
  void renew_when_repaired();
  /// False while writes wait for the write-out, or gather for the next sync.
  bool may_write(const std::vector<received_batch>& queue,
                 const turn_budget& budget) const;
  /// The logged settings, with the size limit that applies now.
  core::feed_settings feed_in_force() const;
  /// Whether the batches of the task are plain reads that probably find all
  /// their rows in memory.
  bool expects_hits(const leader_work::task& x) const;
  void lend(leader_work::task x, bool is_long);
  void start(std::vector<received_batch>& queue,
             const core::host_context& context, turn_budget& budget);
  void propose(std::vector<received_batch>& queue, turn_budget& budget);

  const services& host_;
  core::raft::node& raft_;
  core::partition_id id_;
  uint32_t space_;
  core::partition_settings settings_;
  std::shared_ptr<leader_work> work_;
  /// Shared with the continuation of a helper's run.
  std::shared_ptr<core::run_planner> runs_
    = std::make_shared<core::run_planner>();
  /// Of a postponed large operation, and of the current run if it may be large.
  queue_place awaited_memory_;
  queue_place memory_;
  /// Reads see the pending writes, and wait for them, until this entry is
  /// applied.
  uint64_t fence_index_ = 0;
  bool records_changes_ = false;
  core::split_report splits_;
  core::lock_report locks_;
  std::optional<core::room_claim> room_;
  std::vector<core::part_header> overdue_parts_;
  uint64_t next_expiry_ms_ = 0;
  std::deque<held_response> held_;
  /// The members to tell that the change feed has new records.
  std::set<uint32_t> feed_waiters_;
  /// And those to tell that a lock has ended.
  std::set<uint32_t> lock_waiters_;
  change_reporter changes_;
  view_publisher view_;
  read_ahead copied_rows_;
};

addressed_response response_to(const received_batch& x,
                               core::batch_response::kind what);
/// `what` is a `core::notice`.
core::batch_response notice_of(const core::partition_id& id,
                               std::string_view what, uint64_t number = 0);

} // namespace covey
