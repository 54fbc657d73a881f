// The WiredTiger files of sorted runs: their names, creation and removal.
// Functions that return an int return WiredTiger's error code.

#pragma once

#include "covey/storage/wiredtiger/connection.hpp"

#include <wiredtiger.h>

#include <atomic>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace covey::storage {

/// The number of the shard, or "rows".
std::string run_table_name(table_id table);
/// "file:run.0.17.wt". Segment 0 is "table:data.0".
std::string segment_uri(table_id table, uint64_t id);
/// "file:log.0.3.wt".
std::string log_uri(table_id table, uint64_t number);
/// The path of a "file:" URI.
std::string path_of(const wiredtiger_options& options, const std::string& uri);

/// Whether an earlier process has panicked while it read the segment.
bool is_marked_damaged(const wiredtiger_options& options,
                       const std::string& uri);

/// Creates a commit log table unless it exists.
int create_log(file_creator& files, WT_SESSION* session,
               const std::string& uri);
int create_segment(file_creator& files, WT_SESSION* session,
                   const wiredtiger_options& options, const std::string& uri);

/// The URIs of the segments and commit logs of `table` that WiredTiger knows.
int list_run_files(WT_SESSION* session, table_id table,
                   std::set<std::string>& out);

/// Removes the segments and commit logs of `table` except `used`. Includes
/// files that a crash left without an entry in WiredTiger's metadata.
int remove_unused_files(WT_SESSION* session, const wiredtiger_options& options,
                        table_id table, const std::set<std::string>& used);

/// Files that no manifest lists any more, until their last reader is done.
class retired_files {
public:
  explicit retired_files(const wiredtiger_options& options)
    : options_(options) {}

  /// The file is removed once `readers` has expired.
  void add(std::string uri, std::weak_ptr<const void> readers = {});
  /// Removes what it can. The rest is tried again at the next call.
  void remove_unread(WT_SESSION* session);
  /// Any thread may call it.
  bool empty() const {
    return is_empty_;
  }

private:
  struct file {
    std::string uri;
    std::weak_ptr<const void> readers;
  };

  const wiredtiger_options& options_;
  std::vector<file> files_;
  std::atomic<bool> is_empty_{true};
};

} // namespace covey::storage
