// Delivers the invalidations of CLIENT TRACKING to a connection of any node.

#pragma once

#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/core/redis/pubsub/message_bus.hpp"

namespace covey::redis {

/// The connection that gets a tracking client's invalidations.
struct tracking_target {
  uint64_t client = 0;
  /// Empty: this node.
  std::optional<core::member_index> member{};
};

/// Passes the connection with this ID and user to `done`, if a node has one.
void find_target(redis_host& host, uint64_t id, const std::string& user,
                 std::function<void(std::optional<tracking_target>)> done);

/// `keys` is an array, or nil for all keys. `tracker` is a client of this
/// worker. It is told if the target has gone, and disconnected if the
/// invalidation may be lost.
void send_invalidation(redis_host& host, uint64_t tracker,
                       const tracking_target& to, core::reply keys);

// The rest is for the first worker.

/// The first word of the query with which `find_target` asks other nodes.
inline constexpr std::string_view redirect_query = "redirect";
void accept_redirect(redis_host& host, core::member_index from,
                     const std::vector<std::string>& line, reply_to done);

/// Handles a record that `send_invalidation` has caused.
void handle_redirected(redis_host& host, core::member_index from,
                       const core::bus_record& x, std::function<void()> done);

/// The link to a member has ended, so invalidations may be lost either way.
void end_redirects(redis_host& host, core::member_index member);

} // namespace covey::redis
