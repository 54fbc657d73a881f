// The record tables of a store as sorted runs, and their threads
// (docs/internals/design/sorted-runs.md).

#pragma once

#include "covey/storage/background_worker.hpp"
#include "covey/storage/runs/compactor.hpp"
#include "covey/storage/runs/fetched_rows.hpp"
#include "covey/storage/runs/table_watch.hpp"
#include "covey/storage/wiredtiger_files.hpp"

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

  std::unique_ptr<session> open_session();

  /// Of the segments and commit logs.
  uint64_t disk_bytes() const;
  /// Disk space that flushes and merges may need before they free any.
  uint64_t working_space() const;
  /// Disk space that deletes must leave, so that their garbage can be freed.
  uint64_t rewrite_space() const;
  void add_statistics(statistics& out) const;

private:
  /// Two threads, and the tables that only they flush and merge.
  struct thread_pair {
    explicit thread_pair(run_store& store);

    std::vector<run_table*> tables;
    background_worker flush_thread;
    background_worker merge_thread;
    compactor flusher;
    compactor merger;
  };

  std::unique_ptr<wiredtiger_session> open_trees();
  /// Locks `mutex` only on a full disk. The reserve has room for a step of
  /// every table, but below it each step plans with all the space that is left.
  std::unique_lock<std::mutex> lock_if_full(std::mutex& mutex) const;
  /// These return whether there may be more to do at once.
  bool flush_tables(thread_pair& threads);
  bool merge_tables(thread_pair& threads);
  bool merge_table(compactor& merger, run_table& table, table_watch& watch);
  bool rewrite_segment(compactor& merger, run_table& table, table_watch& watch);

  compaction_context context_;
  std::vector<std::unique_ptr<run_table>> tables_;
  // By table.
  std::deque<fetched_rows> fetched_;
  std::vector<table_watch> watches_;
  std::mutex flush_mutex_;
  std::mutex merge_mutex_;
  std::deque<thread_pair> threads_;
};

} // namespace covey::storage
