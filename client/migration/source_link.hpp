// The connection over which an import follows a server, or whichever node is
// the primary of one shard of a Redis Cluster.

#pragma once

#include "covey/client/migration/replay_target.hpp"
#include "covey/client/migration/snapshot_loader.hpp"
#include "covey/client/migration/source_probe.hpp"

namespace covey::client {

class source_link;

using key_list = std::vector<std::string>;

/// What the links of an import share.
struct link_context {
  const migration_options& mode;
  const database_map& map;
  replay_target& target;
  import_report& report;
  snapshot_loader& loader;
  /// As the user has named it.
  redis_endpoint source;
  /// As a node has last reported them.
  core::migration::cluster_nodes nodes{};
  /// A link calls it during long work, so that other shards do not fall behind.
  std::function<void(const source_link&)> serve_others{};
  bool has_loaded_snapshot = false;
  uint64_t scanned_keys = 0;
  /// A source without PSYNC has refused FUNCTION LIST.
  bool hides_libraries = false;
};

/// A failure closes the link if a new connection may help, and otherwise stops
/// the import in the report.
class source_link {
public:
  /// `context` outlives the link. `shard` is an index into the marker's shards.
  source_link(link_context& context, size_t shard);
  virtual ~source_link() = default;
  source_link(const source_link&) = delete;
  source_link& operator=(const source_link&) = delete;

  /// Continues at the target's position, or copies the shard. Returns the
  /// reason if the source refuses this kind of link.
  std::string start();
  /// If the link is closed, tries for a minute to continue.
  void reconnect();
  /// Reconnects before each attempt, of which there are a few.
  void repeat_until_done(const std::function<bool()>& attempt);
  /// Applies all writes that the source has now.
  void catch_up();
  /// Applies what has arrived, or arrives within `wait`.
  virtual void poll(std::chrono::milliseconds wait) = 0;
  /// Applies the writes up to `offset`, which the source has just reported.
  /// Removes from `keys` those that may have got later writes too.
  virtual void advance_to(uint64_t offset, std::set<std::string>& keys) = 0;
  /// The source's offset up to which writes are applied, if that is known.
  virtual std::optional<uint64_t> applied() const = 0;

  void close(std::string why) {
    connection_.close(std::move(why));
  }
  bool is_open() const {
    return connection_.is_open();
  }
  std::string name() const {
    return to_string(probe.endpoint().address);
  }
  const core::migration::shard_slots& slots() const {
    return slots_;
  }
  /// As the source has last reported it.
  const core::migration::source_status& status() const {
    return status_;
  }

  source_probe probe;

protected:
  using clock = std::chrono::steady_clock;

  /// Brings a new connection to the point where `poll` can follow, or closes
  /// it.
  virtual void synchronize() = 0;
  /// Completes the copies of large keys that `advance_to` has only begun.
  virtual void finish_copies() {}
  /// Why the link would harm the source now; empty if it would not.
  virtual std::string harm_to_source() {
    return {};
  }
  /// Renews the status. Closes the link if the source is no longer fit for it.
  void inspect();
  /// Twice a second, inspects the source and returns true.
  bool watch_source();
  /// Removes the shard's keys for a new copy.
  void start_copy();
  void stop_for_resharding();
  const core::migration::shard_progress& progress() const {
    return target_.state().shards[shard_];
  }
  bool is_shard() const {
    return progress().slots != core::migration::whole_source;
  }

  link_context& context_;
  replay_target& target_;
  import_report& report_;
  size_t shard_;
  redis_connection connection_{source_timeout};
  /// The ID of the cluster node.
  std::string node_ = "-";
  /// See `start`.
  std::string refusal_;

private:
  void connect();
  /// Asks the next node of the cluster for the shard's primary.
  void locate_primary();

  core::migration::shard_slots slots_;
  core::migration::source_status status_;
  clock::time_point last_watch_;
  size_t next_informant_ = 0;
};

} // namespace covey::client
