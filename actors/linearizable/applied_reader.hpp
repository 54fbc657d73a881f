// Serves reads from the applied rows of one replica: stale ones, or plain ones
// while its leader's executor is busy.

#pragma once

#include "covey/actors/linearizable/partition_leader.hpp"
#include "covey/core/linearizable/splits/stale_load.hpp"
#include "covey/core/linearizable/stale_reads.hpp"

namespace covey {

/// Runs batches on the event loop if that cannot take long, and otherwise on a
/// helper, while the replica goes on applying entries.
class applied_reader {
public:
  /// `host` and `load` outlive the reader.
  applied_reader(const partition_leader::services& host, core::partition_id id,
                 uint32_t space, core::stale_load& load);
  ~applied_reader();
  applied_reader(const applied_reader&) = delete;
  applied_reader& operator=(const applied_reader&) = delete;

  void submit(received_batch x) {
    queue_batch(queue_, std::move(x));
  }
  bool has_batches() const {
    return !queue_.empty() || !work_->batches.empty();
  }
  /// Whether `execute` would make progress.
  bool has_work(const turn_budget& budget) const;
  /// `horizon` is as in `stale_executor`.
  void execute(core::host_context context,
               std::optional<core::read_horizon> horizon, turn_budget& budget);
  /// Takes the results of a helper that has returned.
  void collect_returned(turn_budget& budget) {
    if (!work_->is_lent && !work_->batches.empty())
      collect(budget);
  }
  /// Refuses the batches that have not started, or with `is_void` all of them.
  void refuse(turn_budget& budget, bool is_void = false);
  /// Moves the batches that have not started to `out`.
  void give_back(std::vector<received_batch>& out);
  void release(std::vector<addressed_response>& out);

  /// As in `stale_executor`, for the responses so far.
  std::vector<uint64_t> used_keys;

private:
  /// While a helper runs it, the host may only read `batches`.
  struct work {
    work(core::executor_options settings, uint32_t space)
      : options(std::move(settings)), meter(options.work), rows(space),
        executor(options) {}

    /// Runs the first of the `batches`, and adds one to `results` for each.
    void run(storage::session& session, leader_work::task x,
             std::optional<core::read_horizon> horizon);

    core::executor_options options;
    core::work_meter meter;
    replica_rows rows;
    core::stale_executor executor;
    std::vector<received_batch> batches;
    std::vector<executed_batch> results;
    bool is_lent = false;
    bool is_stale = true;
  };

  void collect(turn_budget& budget);

  const partition_leader::services& host_;
  core::partition_id id_;
  uint32_t space_;
  core::stale_load& load_;
  std::shared_ptr<work> work_;
  std::vector<received_batch> queue_;
  std::vector<addressed_response> responses_;
  /// An operation was postponed, and has not run again.
  bool needs_long_run_ = false;
};

} // namespace covey
