// What the clients of one worker do besides sending commands.

#pragma once

#include "covey/actors/redis/services/blocked_clients.hpp"
#include "covey/actors/redis/services/client_tracking.hpp"
#include "covey/actors/redis/services/command_feed.hpp"
#include "covey/core/redis/pubsub/subscription_table.hpp"

namespace covey::redis {

/// A client can subscribe, track keys, monitor commands, or be blocked.
class client_roles {
public:
  client_roles(core::subscription_table& subscriptions,
               client_tracking& tracking, command_feed& feed,
               blocked_clients& blocked)
    : subscriptions_(subscriptions), tracking_(tracking), feed_(feed),
      blocked_(blocked) {}

  bool is_subscriber(uint64_t client) const {
    return subscriptions_.contains(client);
  }
  size_t count_subscriptions(uint64_t client, core::channel_kind kind) const {
    return subscriptions_.count_of(client, kind);
  }
  /// Null unless the client tracks keys.
  const tracking_options* tracking_of(uint64_t client) const {
    const auto* found = tracking_.empty() ? nullptr : tracking_.find(client);
    return found != nullptr ? &found->options : nullptr;
  }
  bool is_monitor(uint64_t client) const {
    return feed_.contains(client);
  }
  bool is_blocked(uint64_t client) const {
    return blocked_.contains(client);
  }

  /// Sends the invalidations that have waited for the client's last reply.
  void note_reply(uint64_t client) {
    if (!tracking_.empty())
      tracking_.release(client);
  }
  void unsubscribe(uint64_t client) {
    subscriptions_.remove_client(client);
  }
  void stop_monitoring(uint64_t client) {
    feed_.remove(client);
  }
  /// As in `blocked_clients`.
  void unblock(uint64_t client, core::reply why = core::reply::null_array()) {
    blocked_.unblock(client, std::move(why));
  }
  /// Ends all roles of a client that is not blocked.
  void reset(uint64_t client) {
    unsubscribe(client);
    tracking_.stop(client);
    stop_monitoring(client);
  }

private:
  core::subscription_table& subscriptions_;
  client_tracking& tracking_;
  command_feed& feed_;
  blocked_clients& blocked_;
};

} // namespace covey::redis
