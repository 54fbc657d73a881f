// The scans that a shard's background work gives to a disk reader.

#pragma once

#include "covey/actors/storage/disk_reader.hpp"
#include "covey/messages/handles.hpp"

#include <cstddef>
#include <functional>
#include <utility>

namespace covey {

/// Sends queries to the reader, and calls back on the shard's thread.
class range_reads {
public:
  /// Reached only if the reader hangs while senders time out and ask again.
  static constexpr size_t max_queries = 1024;

  /// `reader` may be null.
  range_reads(storage_shard_actor::pointer self, disk_reader_actor reader)
    : self_(self), reader_(std::move(reader)) {}

  bool has_reader() const {
    return static_cast<bool>(reader_);
  }
  /// While true, the shard rejects queries that need the reader.
  bool is_full() const {
    return queries_ >= max_queries;
  }

  /// Calls `done` once the rows are cached; immediately if there is no reader
  /// or nothing to read.
  void prefetch(range_query query, std::function<void()> done);
  /// Requires a reader.
  void read_versions(storage::table_id table, const versions_query& query,
                     std::function<void(versions_page)> done);

private:
  storage_shard_actor::pointer self_;
  disk_reader_actor reader_;
  size_t queries_ = 0;
};

} // namespace covey
