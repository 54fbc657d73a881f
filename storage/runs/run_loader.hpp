// Creates a store, and fills its tables with one sorted run each.

#pragma once

#include "covey/storage/runs/segment_writer.hpp"
#include "covey/storage/wiredtiger/session.hpp"

#include <memory>
#include <optional>

namespace covey::storage {

/// Writes segments directly, without commit logs, memtables or merges.
class run_loader {
public:
  /// Creates a store in `options.directory`, which must not have one.
  static std::unique_ptr<run_loader> create(const wiredtiger_options& options,
                                            failure& error);

  /// Adds the B-tree of the Raft logs.
  failure add_partition_log();
  /// A session of the B-trees, which must end before the loader does.
  std::unique_ptr<session> open_trees();

  /// Keys must ascend, and a table must be finished before the next begins.
  failure add(table_id table, std::string_view key, std::string_view value);
  /// Saves the table's manifest.
  failure finish(table_id table);
  /// Makes the finished tables durable.
  failure sync();

private:
  run_loader(wiredtiger_options options,
             std::unique_ptr<wiredtiger_connection> connection);

  int finish_segment();
  failure explain(int code) const;

  wiredtiger_options options_;
  std::unique_ptr<wiredtiger_connection> connection_;
  wiredtiger_session session_;
  core::runs::manifest manifest_;
  std::optional<segment_writer> segment_;
  uint64_t segment_limit_ = 0;
  uint64_t next_segment_ = 1;
};

} // namespace covey::storage
