// The source of a live import as a whole: a server, or all shards of a cluster.

#pragma once

#include "covey/client/migration/source_link.hpp"

namespace covey::client {

/// A failure stops the import in the report.
class live_source {
public:
  /// `context` outlives this object.
  explicit live_source(link_context& context);

  /// Finds the shards, and checks that they fit the target. Changes nothing.
  void survey();
  /// Opens a link to each shard, which copies it if necessary.
  void start();
  /// Applies what has arrived, or arrives within a moment.
  void step();
  /// Applies all writes that the source has now.
  void catch_up();
  /// For the progress line.
  std::string lag() const;
  /// No step may follow.
  void close() {
    links.clear();
  }

  std::vector<std::unique_ptr<source_link>> links;
  /// Any link is a `scan_link`.
  bool is_scanned = false;
  bool is_partial_shard = false;
  bool is_writable_replica = false;

private:
  /// Stops the import unless a single server has all current data.
  void check_server(const core::migration::source_status& status);
  void start_shard(size_t shard);
  void serve_others(const source_link& busy);

  link_context& context_;
  import_report& report_;
  source_probe probe_;
  std::string name_;
  std::vector<std::string> layout_{core::migration::whole_source};
  /// Of the marker, before the last step.
  uint64_t last_sequence_ = 0;
  std::chrono::steady_clock::time_point last_served_;
};

} // namespace covey::client
