// Follows a Redis or Valkey server as a replica does, and applies its data.

#pragma once

#include "covey/client/migration/replay_target.hpp"
#include "covey/client/migration/snapshot_loader.hpp"
#include "covey/client/migration/source_probe.hpp"

namespace covey::client {

/// A failure stops the import in the report.
class source_link {
public:
  /// The arguments outlive the link.
  source_link(const options& opts, const redis_endpoint& source,
              source_probe& probe, replay_target& target,
              import_report& report);

  /// Continues at the target's position, or copies a snapshot with the loader
  /// that `new_loader` returns. Reconnections use it too.
  void start(std::function<snapshot_loader&()> new_loader);
  /// Applies what has arrived, or arrives within a moment, but nothing after
  /// the transaction that reaches the offset `limit`.
  void step(uint64_t limit = UINT64_MAX);
  /// Applies exactly the writes up to `offset`.
  void advance_to(uint64_t offset);
  uint64_t applied() const {
    return applied_;
  }
  /// Ends the replication. No step may follow.
  void close() {
    connection_.close({});
  }

private:
  using clock = std::chrono::steady_clock;

  /// Returns false if the attempt may be repeated.
  bool synchronize();
  void copy_snapshot(const std::string& replication_id, uint64_t offset);
  void reconnect();
  /// Why a replica would harm the source now; empty if it would not.
  std::string harm_to_source();
  /// Twice a second, closes the connection if it harms the source, and returns
  /// true.
  bool watch_source();
  /// As the connection's, but the time spent on other work counts as silence.
  std::string_view receive(std::chrono::milliseconds wait);
  /// As `read_line`, but watches the source while it waits.
  std::string await_line();

  const options& opts_;
  const redis_endpoint& source_;
  source_probe& probe_;
  replay_target& target_;
  import_report& report_;
  std::function<snapshot_loader&()> new_loader_;
  redis_connection connection_{source_timeout};
  core::migration::command_reader reader_{0};
  core::migration::batch_builder batches_{{}};
  uint64_t applied_ = 0;
  clock::time_point last_data_;
  clock::time_point last_watch_;
  /// As of the last watch.
  bool was_shutting_down_ = false;
};

} // namespace covey::client
