// The execution of a leader's batches, on whichever thread is right for it.

#pragma once

#include "covey/actors/linearizable/replica_rows.hpp"
#include "covey/core/linearizable/executor.hpp"

namespace covey {

/// A batch, and the member that it comes from.
struct received_batch {
  core::member_index member = 0;
  core::uuid sender;
  core::batch batch;
};

/// What the execution of a batch adds to its response.
struct executed_batch {
  std::string results;
  core::execution_times times;
  core::batch_run how = core::batch_run::on_overlay;

  /// `x` is the batch.
  void move_to(const received_batch& x, core::batch_response& out) {
    if (how == core::batch_run::unlogged)
      out.what = core::batch_response::kind::unlogged;
    out.results = std::move(results);
    if (x.batch.wants_times)
      out.times = std::move(times);
  }
};

/// Lasts for one term, and depends on no replica. While a helper runs it, the
/// host may only use `meter` and read `batches`.
class leader_work {
public:
  struct task {
    storage::row_view rows;
    core::host_context context;
    /// No further batch starts after this time.
    uint64_t end_us = UINT64_MAX;
    /// Rows to delete besides those that the batches make up for; empty: none.
    std::optional<size_t> chores;
    /// Batches do not wait for the chores that they owe.
    bool is_damaged = false;
    /// Not null: the `session_sweeper` may take a step with these members.
    std::shared_ptr<const std::vector<core::uuid>> members{};
    /// The run ends before the first batch of plain reads that needs a file.
    bool may_miss = false;
    /// The run sets `basis`, if the executor has one.
    bool wants_basis = false;
  };

  /// The rows of `space` have all `last_index` entries of the log applied.
  leader_work(core::executor_options options, uint32_t space, uint64_t term,
              uint64_t last_index);
  leader_work(const leader_work&) = delete;
  leader_work& operator=(const leader_work&) = delete;

  /// Runs the first of the `batches`, and adds one to `results` for each.
  void run(storage::session& session, task x);

  core::work_meter& meter() {
    return meter_;
  }
  /// Null before the first run.
  core::executor* executor() {
    return executor_ ? &*executor_ : nullptr;
  }
  storage::status failure() const {
    return rows_.failure();
  }

  std::vector<received_batch> batches;
  /// Empty for a batch that its sender has moved on from.
  std::vector<std::optional<executed_batch>> results;
  /// The effects of the last run, if they were large. The entry that completes
  /// them is still open.
  std::vector<core::raft::entry> pieces;
  /// These two are of the last run.
  std::optional<core::read_basis> basis;
  size_t deleted_rows = 0;
  /// The plain reads of the last run that had any have needed a file.
  bool expects_misses = false;

private:
  core::executor_options options_;
  uint64_t term_;
  uint64_t last_index_;
  core::work_meter meter_;
  replica_rows rows_;
  std::optional<core::executor> executor_;
};

} // namespace covey
