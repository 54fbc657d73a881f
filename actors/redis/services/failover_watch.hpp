// Sends clients to other nodes when this one is cut off, or the master changes
// (docs/how-to/failover.md).

#pragma once

#include "covey/actors/redis/services/message_publisher.hpp"

namespace covey::redis {

/// Each worker has one.
class failover_watch {
public:
  failover_watch(redis_host& host, client_directory& clients,
                 const core::subscription_table& subscriptions,
                 message_publisher& publisher)
    : host_(host), clients_(clients), subscriptions_(subscriptions),
      publisher_(publisher) {}

  void tick();
  /// The node has reached no majority for more than a moment.
  bool is_in_minority() const {
    return is_in_minority_;
  }
  /// Whether this node cannot serve the database, and other nodes may.
  bool is_cut_off(size_t database) const;
  /// Whether clients of the database are disconnected because it is cut off.
  bool must_leave(size_t database) const;
  /// Whether the client is served as if the node were in the majority: the
  /// other nodes may only be stalled, so its requests wait for them.
  bool waits_out_stall(const redis_client& client) const;
  /// Whether the client's reads may still be served, although they are stale by
  /// the time that the node has spent in the minority.
  bool tolerates_minority(const redis_client& client) const;

  /// redis.close-when-cut-off.
  bool closes_connections = true;
  /// Only the master reports that role. StackExchange.Redis would otherwise
  /// spread its commands over all nodes, which reorders them.
  bool has_one_master = false;
  bool is_replica() const {
    return is_replica_;
  }
  /// The names under which sentinels list and announce the master.
  std::vector<std::string> master_names;

private:
  void close_connections();
  void announce_master();
  void follow_role();
  /// Closes the connections that have seen the node's previous role.
  void close_outdated_connections();

  redis_host& host_;
  client_directory& clients_;
  const core::subscription_table& subscriptions_;
  message_publisher& publisher_;
  /// A start or a pause of this node looks like a partition until this time.
  std::optional<uint64_t> trusted_until_us_;
  uint64_t next_check_us_ = 0;
  bool is_in_minority_ = false;
  /// The address and port of the master, if any client has subscriptions.
  std::string master_;
  bool is_replica_ = false;
  /// Set while connections from before that change of role are open.
  std::optional<uint64_t> role_changed_us_;
};

/// Judges the keyspace's partitions by their real voters, where those are
/// known.
reachable_members reachable_for(const redis_host& host, uint32_t keyspace);

} // namespace covey::redis
