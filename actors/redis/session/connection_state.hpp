// The state of a connection that commands can change.

#pragma once

#include "covey/actors/ports/port_session.hpp"
#include "covey/actors/redis/base/client_keyspace.hpp"
#include "covey/actors/redis/base/client_link.hpp"
#include "covey/actors/redis/session/multi_queue.hpp"

#include <memory>
#include <utility>

namespace covey::redis {

/// What a client has seen of the keys that it watches.
struct watched_keys : key_versions {
  size_t database = 0;
  /// For the long keys. The session counts a usual size for every key.
  core::answer_charge charge{};

  size_t size() const {
    return versions.size() + tokens.size();
  }
};

/// Shared by the session and a running EXEC or WATCH, which may outlive it.
struct connection_state : client_state,
                          std::enable_shared_from_this<connection_state> {
  connection_state(redis_host& host, redis_client initial)
    : keyspace(keyspace_client::for_connection(host)) {
    client = std::move(initial);
  }
  ~connection_state() {
    *client.is_there = false;
  }
  connection_state(const connection_state&) = delete;
  connection_state& operator=(const connection_state&) = delete;

  /// The pointer keeps this whole object alive.
  std::shared_ptr<redis_client> shared_client() {
    return {shared_from_this(), &client};
  }
  /// The database that the next command applies to.
  size_t next_database() const {
    return multi.is_open() ? queued_database : client.database;
  }
  void discard_transaction() {
    multi.close();
    watched = {};
  }

  multi_queue multi;
  watched_keys watched;
  /// Has the database and level of `client` whenever a command starts.
  keyspace_client keyspace;
  /// The database of the next queued command, which a queued SELECT changes.
  size_t queued_database = 0;
  /// Set while a change of subscriptions waits for the other nodes, because its
  /// confirmations must precede the messages.
  std::optional<std::vector<core::shared_message_ptr>> held_messages;
  /// Of the command that is being parsed, or that waits to start.
  size_t parsed_bytes = 0;
};

} // namespace covey::redis
