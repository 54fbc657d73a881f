// The tables of a store that are sorted runs, and their threads
// (docs/internals/design/sorted-runs.md).

#pragma once

#include "covey/storage/background_worker.hpp"
#include "covey/storage/runs/compactor.hpp"
#include "covey/storage/runs/fetched_rows.hpp"
#include "covey/storage/runs/marker_cleaner.hpp"
#include "covey/storage/runs/run_recovery.hpp"
#include "covey/storage/runs/table_erasure.hpp"
#include "covey/storage/runs/table_watch.hpp"
#include "covey/storage/wiredtiger/files.hpp"

#include <deque>
#include <memory>
#include <vector>

namespace covey::storage {

class run_store {
public:
  /// The arguments must outlive the store. `sync` syncs WiredTiger's log, and
  /// is called from any thread.
  run_store(const wiredtiger_options& options,
            wiredtiger_connection& connection, std::function<void()> sync);
  /// Abandons the segments that are being written.
  ~run_store();

  /// Must be called first.
  failure recover(store_state state);
  void start_threads();
  /// Syncs WiredTiger's log.
  void sync() const {
    context_.sync();
  }

  /// Opens the runs of `partition_rows_table`, once. Without a manifest, its
  /// B-tree becomes the oldest run. `on_converted` is called after each step of
  /// the conversion, by a merge thread.
  failure add_rows_table(std::function<void()> on_converted);
  /// Null until then.
  run_table* rows_table() const {
    return rows_table_;
  }
  /// True at first and after each such step. The next step waits meanwhile.
  bool awaits_cleanup() const {
    return awaits_cleanup_;
  }
  void resume_conversion();

  std::unique_ptr<session> open_session();
  /// A session of WiredTiger's own tables.
  std::unique_ptr<wiredtiger_session> open_trees();

  /// The record tables, and the partitions' rows once they are sorted runs.
  std::vector<const run_table*> all_tables() const;

  /// Starts a `table_erasure` of each table. None may be running.
  void request_erasure();
  /// Until those have ended, and all replaced files are removed.
  bool is_erasing() const;
  /// What merges and rewrites have written so far.
  uint64_t merged_bytes() const {
    return context_.merged_bytes;
  }

  /// Of the segments and commit logs.
  uint64_t disk_bytes() const;
  /// Disk space that flushes and merges may need before they free any.
  uint64_t working_space() const;
  /// Disk space that deletes must leave, so that their garbage can be freed.
  uint64_t rewrite_space() const;
  void add_statistics(statistics& out) const;

private:
  /// What the thread that merges a table keeps about it.
  struct table_care {
    table_watch watch;
    marker_cleaner cleaner;
    table_erasure erasure;
  };

  /// Two threads, and the tables that only they flush and merge.
  struct thread_pair {
    explicit thread_pair(run_store& store);

    std::vector<run_table*> tables;
    background_worker flush_thread;
    background_worker merge_thread;
    compactor flusher;
    compactor merger;
  };

  std::unique_ptr<run_table> adopt(table_id id, recovered_table found,
                                   thread_pair& threads);
  void start(thread_pair& threads);
  table_care& care_of(const run_table& table);
  /// Locks `mutex` only on a full disk. The reserve has room for a step of
  /// every table, but below it each step plans with all the space that is left.
  std::unique_lock<std::mutex> lock_if_full(std::mutex& mutex) const;
  /// These return whether there may be more to do at once.
  bool flush_tables(thread_pair& threads);
  bool merge_tables(thread_pair& threads);
  bool merge_table(thread_pair& threads, run_table& table);
  /// The segment that a full disk or a repair needs rewritten, if any.
  bool rewrite_segment(compactor& merger, run_table& table);
  bool clean_table(thread_pair& threads, run_table& table,
                   const core::runs::table_condition& condition);

  compaction_context context_;
  std::vector<std::unique_ptr<run_table>> tables_;
  std::unique_ptr<run_table> owned_rows_table_;
  std::atomic<run_table*> rows_table_{nullptr};
  std::atomic<bool> awaits_cleanup_{true};
  std::function<void()> on_converted_;
  /// By shard.
  std::deque<fetched_rows> fetched_;
  /// By shard, and last for the partitions' rows.
  std::vector<table_care> cares_;
  bool has_started_ = false;
  std::mutex flush_mutex_;
  std::mutex merge_mutex_;
  /// The partitions' rows have the last pair to themselves.
  std::deque<thread_pair> threads_;
  /// Held while a pair is added, and while another thread visits all pairs.
  mutable std::mutex threads_mutex_;
};

} // namespace covey::storage
