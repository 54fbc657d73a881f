// Delivers the invalidations of CLIENT TRACKING to a connection of any node.

#pragma once

#include "covey/actors/redis/base/client_directory.hpp"
#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/core/redis/pubsub/message_bus.hpp"
#include "covey/core/redis/pubsub/subscription_table.hpp"

namespace covey::redis {

/// The connection that gets a tracking client's invalidations.
struct tracking_target {
  uint64_t client = 0;
  /// Empty: this node.
  std::optional<core::member_index> member{};
  /// The connection was found to have gone.
  bool is_broken = false;
};

/// The first word of the query with which `find_target` asks other nodes.
inline constexpr std::string_view redirect_query = "redirect";

/// Each worker has one.
class tracking_redirects {
public:
  tracking_redirects(redis_host& host, client_directory& clients,
                     const core::subscription_table& subscriptions,
                     core::message_bus& bus)
    : host_(host), clients_(clients), subscriptions_(subscriptions), bus_(bus) {
  }

  /// Passes the connection with this ID and user to `done`, if a node has one.
  void find_target(uint64_t id, const std::string& user,
                   std::function<void(std::optional<tracking_target>)> done);
  /// `tracker` is a client of this worker. `to` stays valid until `remove`.
  void add(uint64_t tracker, tracking_target& to) {
    targets_[tracker] = &to;
  }
  void remove(uint64_t tracker) {
    targets_.erase(tracker);
  }
  /// `keys` is an array, or nil for all keys. The tracker is told if its target
  /// has gone, and disconnected if the invalidation may be lost.
  void send(uint64_t tracker, core::reply keys);

  // The rest is for the first worker.

  /// Answers the query of `find_target`.
  void accept(core::member_index from, const std::vector<std::string>& line,
              reply_to done);
  /// Handles a record that `send` has caused.
  void handle(core::member_index from, const core::bus_record& x,
              std::function<void()> done);
  /// The link to a member has ended, so invalidations may be lost either way.
  void disconnect(core::member_index member);

private:
  void push_bytes(client_link& to, std::string bytes);
  /// Returns false if this worker has no such client.
  bool push_invalidation(uint64_t client, const core::reply& keys);
  /// Passes the number of receivers on this node to `done`.
  void push_on_any_worker(uint64_t client, core::reply keys,
                          result_to<int64_t> done);
  void report_broken_redirect(uint64_t tracker, uint64_t target);
  /// Passes 1 to `done` if this node has the client. `from` is the member of
  /// the tracking client, unless that is this one.
  void find_own_target(uint64_t id, const std::string& user,
                       std::optional<core::member_index> from,
                       result_to<int64_t> done);
  void send_to_member(uint64_t tracker, const tracking_target& to,
                      const core::reply& keys);

  redis_host& host_;
  client_directory& clients_;
  const core::subscription_table& subscriptions_;
  core::message_bus& bus_;
  /// By tracker.
  std::unordered_map<uint64_t, tracking_target*> targets_;
};

} // namespace covey::redis
