// Follows a Redis or Valkey server as a replica does, and applies its data.

#pragma once

#include "covey/client/migration/replay_target.hpp"
#include "covey/client/migration/snapshot_loader.hpp"

namespace covey::client {

/// Long enough for Redis's PING to its replicas, every 10 s by default.
inline constexpr std::chrono::seconds source_timeout{60};

/// A failure stops the import in the report.
class source_link {
public:
  /// The arguments outlive the link.
  source_link(const options& opts, const redis_endpoint& source,
              replay_target& target, import_report& report);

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

private:
  using clock = std::chrono::steady_clock;

  /// Returns false if the attempt may be repeated.
  bool synchronize();
  void copy_snapshot(const std::string& replication_id, uint64_t offset);
  void reconnect();

  const options& opts_;
  const redis_endpoint& source_;
  replay_target& target_;
  import_report& report_;
  std::function<snapshot_loader&()> new_loader_;
  redis_connection connection_{source_timeout};
  core::migration::command_reader reader_{0};
  core::migration::batch_builder batches_{{}};
  uint64_t applied_ = 0;
  uint64_t acknowledged_ = 0;
  clock::time_point last_acknowledgement_;
};

} // namespace covey::client
