// The record tables of a store as sorted runs, and their two threads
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
  std::unique_ptr<wiredtiger_session> open_trees();
  /// These return whether there may be more to do at once.
  bool flush_tables();
  bool merge_tables();
  bool merge_table(run_table& table, table_watch& watch);
  bool rewrite_segment(run_table& table, table_watch& watch);

  compaction_context context_;
  std::vector<std::unique_ptr<run_table>> tables_;
  // By table.
  std::deque<fetched_rows> fetched_;
  std::vector<table_watch> watches_;
  background_worker flush_thread_;
  background_worker merge_thread_;
  compactor flusher_;
  compactor merger_;
};

} // namespace covey::storage
