// Passes the records of other nodes to the services that they are for.

#pragma once

#include "covey/actors/redis/services/blocking_commands.hpp"
#include "covey/actors/redis/services/cluster_surveys.hpp"
#include "covey/actors/redis/services/key_notifications.hpp"
#include "covey/actors/redis/services/tracking_redirects.hpp"
#include "covey/core/redis/pubsub/message_streams.hpp"

namespace covey::redis {

/// Also tells those services when a peer comes or goes, or records are lost.
/// Only the first worker's has peers.
class bus_router {
public:
  using peer_id = core::message_bus::peer_id;

  /// All outlive the router.
  struct receivers {
    message_publisher& messages;
    key_notifications& changes;
    cluster_subscribers& subscribers;
    cluster_surveys& surveys;
    tracking_redirects& redirects;
    blocking_commands& waiters;
  };

  bus_router(redis_host& host, core::message_bus& bus,
             core::message_streams& streams, const receivers& to)
    : host_(host), bus_(bus), streams_(streams), to_(to) {}

  /// Handles a record that has arrived directly, or through a peer's log.
  void handle(peer_id from, const core::bus_record& x);
  /// Reads the bus in time slices. Returns false if there was nothing to do.
  bool resume();
  // The link to a peer has begun or ended a session.
  void connect(peer_id id, bool has_log);
  void disconnect(peer_id id);
  /// Closes the connections of this node's
  /// subscribers who may have missed something from `source`, and empties the
  /// caches of its tracking clients.
  void report_loss(core::member_index source, core::missed what);
  /// For any worker. An operation may have committed messages that will never
  /// be published. Closes the connections of the subscribers of all nodes.
  void report_unknown_outcome();

  /// Gets the number of connections that a `report_loss` has closed, if any.
  std::function<void(core::member_index source, int64_t count)> on_closed;

private:
  uint64_t now_ms() const {
    return host_.now_us() / 1000;
  }
  void relay(const core::bus_record& x);

  redis_host& host_;
  core::message_bus& bus_;
  core::message_streams& streams_;
  receivers to_;
  /// Messages of other nodes that some worker has yet to deliver.
  size_t relayed_bytes_ = 0;
  /// `resume` is reading, or waiting for a time slice.
  bool is_reading_ = false;
  /// `report_unknown_outcome` has been called in this turn.
  bool has_unknown_outcome_ = false;
};

} // namespace covey::redis
