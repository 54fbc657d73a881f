// The tables of a store that are sorted runs, and their threads
// (docs/internals/design/sorted-runs.md).

#pragma once

#include "covey/storage/background_worker.hpp"
#include "covey/storage/runs/compactor.hpp"
#include "covey/storage/runs/fetched_rows.hpp"
#include "covey/storage/runs/marker_cleaner.hpp"
#include "covey/storage/runs/run_recovery.hpp"
#include "covey/storage/runs/shared_rows.hpp"
#include "covey/storage/runs/table_erasure.hpp"
#include "covey/storage/runs/table_watch.hpp"
#include "covey/storage/wiredtiger/files.hpp"

#include <deque>
#include <memory>
#include <optional>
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

  /// Opens every table.
  failure recover(store_state state);
  void start_threads();

  /// As `engine::open_session`. Before `recover`, only for the B-trees.
  std::unique_ptr<session> open_session();
  std::unique_ptr<session> open_partition_session();

  /// The record tables, and the partitions' rows.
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

  failure add_table(store_state state, table_id id, thread_pair& threads,
                    std::unique_ptr<run_table>& out);
  /// A session of WiredTiger's own tables.
  std::unique_ptr<wiredtiger_session> open_trees();
  table_care& care_of(const run_table& table);
  /// Locks `mutex` only on a full disk. The reserve has room for a step of
  /// every table, but below it each step plans with all the space that is left.
  std::unique_lock<std::mutex> lock_if_full(std::mutex& mutex) const;
  /// These return whether there may be more to do at once.
  bool flush_tables(thread_pair& threads);
  bool merge_tables(thread_pair& threads);
  bool merge_table(thread_pair& threads, run_table& table);
  /// The segment that a full disk, a repair or a drop needs rewritten, if any.
  bool rewrite_segment(compactor& merger, run_table& table);
  bool clean_table(thread_pair& threads, run_table& table,
                   const core::runs::table_condition& condition);

  compaction_context context_;
  std::vector<std::unique_ptr<run_table>> tables_;
  std::unique_ptr<run_table> rows_table_;
  std::optional<shared_rows> rows_;
  /// By shard.
  std::deque<fetched_rows> fetched_;
  /// By shard, and last for the partitions' rows.
  std::vector<table_care> cares_;
  std::mutex flush_mutex_;
  std::mutex merge_mutex_;
  /// The partitions' rows have the last pair to themselves.
  std::deque<thread_pair> threads_;
};

} // namespace covey::storage
