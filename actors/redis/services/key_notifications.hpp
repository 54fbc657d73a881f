// Turns the changes that leaders report into notifications and invalidations.

#pragma once

#include "covey/actors/node/clients/change_queue.hpp"
#include "covey/actors/redis/services/message_publisher.hpp"
#include "covey/core/redis/pubsub/change_exchange.hpp"

namespace covey::redis {

/// Only the worker that has the bus uses it.
class key_notifications {
public:
  using peer_id = core::message_bus::peer_id;

  /// `on_loss` is called if changes of that member may be missing.
  key_notifications(redis_host& host, core::message_bus& bus,
                    core::message_streams& streams,
                    message_publisher& publisher,
                    std::function<void(peer_id)> on_loss)
    : exchange(streams), host_(host), bus_(bus), streams_(streams),
      publisher_(publisher), on_loss_(std::move(on_loss)) {}

  /// `leaders` has the changes of this node's leaders.
  void attach(std::shared_ptr<change_queue> leaders,
              core::notification_flags configured);
  // These two call `done` once the connected nodes follow, or after a second.
  void set_flags(core::notification_flags x, std::function<void()> done);
  void start_tracking(std::function<void()> done);

  void handle(peer_id from, const core::bus_record& x);
  /// Tells all tracking clients to empty their caches.
  void invalidate_all();
  void tick();
  /// Reads the leaders' changes. Returns false if there was nothing to do.
  bool resume();
  /// Whether earlier changes must be delivered before more are read.
  bool is_congested() const;
  /// Whether all changes of this node's leaders have been passed on.
  bool is_idle() const {
    return leaders_->empty();
  }

  core::change_exchange exchange;

private:
  uint64_t now_ms() const {
    return host_.now_us() / 1000;
  }
  void wait_until_settled(std::function<void()> done);
  void settle();
  void deliver(peer_id from, uint32_t keyspace, std::string_view encoded);
  void notify(uint32_t keyspace, const std::vector<core::key_change>& changes,
              peer_id from);
  void invalidate(uint32_t keyspace, std::vector<core::key_change> changes);
  bool has_silent_member() const;

  redis_host& host_;
  core::message_bus& bus_;
  const core::message_streams& streams_;
  message_publisher& publisher_;
  std::function<void(peer_id)> on_loss_;
  std::shared_ptr<change_queue> leaders_ = std::make_shared<change_queue>();
  /// With their deadlines.
  std::deque<std::pair<uint64_t, std::function<void()>>> waiting_;
  uint64_t tracking_until_ms_ = 0;
  uint64_t next_audit_ms_ = 0;
  /// Messages and invalidations that some worker has yet to deliver.
  size_t in_transit_ = 0;
  bool is_reading_ = false;
};

} // namespace covey::redis
