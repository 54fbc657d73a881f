// Writes segments: flushes memtables and merges runs.

#pragma once

#include "covey/storage/runs/dead_rows.hpp"
#include "covey/storage/runs/run_files.hpp"
#include "covey/storage/runs/run_table.hpp"
#include "covey/storage/wiredtiger/session.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

namespace covey::storage {

/// What the compactors of a store share.
struct compaction_context {
  const wiredtiger_options& options;
  wiredtiger_connection& connection;
  /// Syncs WiredTiger's log.
  std::function<void()> sync;
  /// Held while a manifest is changed.
  std::mutex manifest_mutex{};
  /// Higher than the id of every segment of every table.
  std::atomic<uint64_t> next_segment{1};
  std::atomic<uint64_t> flushes{0};
  std::atomic<uint64_t> flushed_bytes{0};
  std::atomic<uint64_t> merges{0};
  std::atomic<uint64_t> merged_bytes{0};
  std::atomic<uint64_t> failures{0};
};

/// Hides the rows that the table's segments have in a range, durably.
status drop_from_runs(compaction_context& context, session& trees,
                      run_table& table, std::string_view from,
                      std::string_view to);

/// Used by one thread. Every call either changes the manifest durably or
/// changes nothing, and can be repeated after a failure.
class compactor {
public:
  /// A call gives up soon after `stopping` turns true.
  compactor(compaction_context& context,
            std::unique_ptr<wiredtiger_session> session,
            const std::atomic<bool>& stopping);

  /// Creates the commit log that the next memtable will use.
  status create_next_log(run_table& table);
  /// Turns the frozen memtable into the newest run.
  status flush(run_table& table);
  /// Writes the next segment of a merge. One compactor merges each table.
  status merge_step(run_table& table, const core::runs::merge_plan& plan);
  /// The segment to rewrite next on a full disk. `cursor` is as in
  /// `measure_garbage`.
  std::optional<core::runs::segment_garbage>
  plan_rewrite(const run_table& table, uint64_t& cursor);
  /// Replaces a segment with a copy without its dead rows, needless markers and
  /// repaired damage. Only for the compactor that merges.
  status rewrite(run_table& table, uint64_t id);
  /// Removes replaced files that are no longer read.
  void remove_retired_files();
  /// Any thread may call it.
  bool has_retired_files() const {
    return !retired_.empty();
  }
  /// For reads between the other calls.
  WT_SESSION* session() {
    return session_->handle();
  }

private:
  struct segment_job {
    segment_job(uint64_t output_id, older_keys keys)
      : id(output_id), older(std::move(keys)) {}

    uint64_t id;
    /// Markers of other keys are dropped.
    older_keys older;
    uint64_t byte_limit = UINT64_MAX;
    /// Fails at the limit, instead of ending the segment there.
    bool is_indivisible = false;
    /// If set, rows with these keys are dropped.
    newer_keys* replaced = nullptr;
    /// Results: the segment, and the first key that it does not cover.
    std::optional<core::runs::segment_info> output;
    std::optional<std::string> next_key;
  };

  using manifest_change = std::function<void(core::runs::manifest&)>;

  /// The view to read, and the id of the output. A range that is dropped after
  /// the view was taken hides the output too.
  std::shared_ptr<const table_view> begin_job(const run_table& table,
                                              uint64_t& id);
  /// Writes a segment, and then commits and publishes the changed manifest.
  status produce(run_table& table, merged_rows& rows, segment_job& job,
                 const manifest_change& change);
  int write_segment(table_id table, merged_rows& rows, segment_job& job);
  int install(run_table& table, const segment_job& job,
              const manifest_change& change);
  /// Free disk space above the given fraction of `storage.min-free-mb`.
  uint64_t usable_bytes(uint64_t reserve_divisor) const;
  /// Logs the first of a series of failures.
  status report(int code);

  compaction_context& context_;
  std::unique_ptr<wiredtiger_session> session_;
  const std::atomic<bool>& stopping_;
  retired_files retired_;
  bool failing_ = false;
};

} // namespace covey::storage
