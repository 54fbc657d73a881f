// Serves stale reads from the applied rows of one replica.

#pragma once

#include "covey/actors/linearizable/partition_leader.hpp"
#include "covey/core/linearizable/splits/stale_load.hpp"
#include "covey/core/linearizable/stale_reads.hpp"

namespace covey {

/// Runs batches on the event loop if that cannot take long, and otherwise on a
/// helper, while the replica goes on applying entries.
class stale_reader {
public:
  /// `host` and `load` outlive the reader.
  stale_reader(const partition_leader::services& host, core::partition_id id,
               uint32_t space, core::stale_load& load);
  ~stale_reader();
  stale_reader(const stale_reader&) = delete;
  stale_reader& operator=(const stale_reader&) = delete;

  void submit(received_batch x) {
    queue_batch(queue_, std::move(x));
  }
  bool has_batches() const {
    return !queue_.empty() || !work_->batches.empty();
  }
  /// Whether `execute` would make progress.
  bool has_work(const turn_budget& budget) const;
  void execute(core::host_context context, core::read_horizon horizon,
               turn_budget& budget);
  /// Refuses the batches that have not started, or with `is_void` all of them.
  void refuse(turn_budget& budget, bool is_void = false);
  void release(std::vector<addressed_response>& out);

private:
  /// While a helper runs it, the host may only read `batches`.
  struct work {
    work(core::executor_options settings, uint32_t space)
      : options(std::move(settings)), meter(options.work), rows(space),
        executor(options) {}

    /// Runs the first of the `batches`, and adds one to `results` for each.
    void run(storage::session& session, leader_work::task x,
             core::read_horizon horizon);

    core::executor_options options;
    core::work_meter meter;
    replica_rows rows;
    core::stale_executor executor;
    std::vector<received_batch> batches;
    std::vector<executed_batch> results;
    bool is_lent = false;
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
