// The state of a connection that commands can change.

#pragma once

#include "covey/actors/ports/port_session.hpp"
#include "covey/actors/redis/commands/redis_transaction.hpp"
#include "covey/actors/redis/session/command_runner.hpp"
#include "covey/actors/redis/session/multi_queue.hpp"

#include <memory>
#include <utility>

namespace covey::redis {

/// Shared by the session and a running EXEC or WATCH, which may outlive it.
struct connection_state : connection_flags,
                          std::enable_shared_from_this<connection_state> {
  connection_state(redis_host& host, redis_client initial)
    : client(std::move(initial)),
      keyspace(keyspace_client::for_connection(host)) {}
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

  redis_client client;
  multi_queue multi;
  watched_keys watched;
  /// Has the database and level of `client` whenever a command starts.
  keyspace_client keyspace;
  /// The database of the next queued command, which a queued SELECT changes.
  size_t queued_database = 0;
  /// The keyspace that was selected for all of its subscriptions, or
  /// core::all_keyspaces if there were several.
  std::string subscribed_keyspace;
  /// Set while a change of subscriptions waits for the other nodes, because its
  /// confirmations must precede the messages.
  std::optional<std::vector<core::shared_message_ptr>> held_messages;
  /// By redis_host::now_us: the connection's start, and its last command's.
  uint64_t opened_us = 0;
  uint64_t active_us = 0;
  /// When a command has last ended.
  uint64_t answered_us = 0;
  /// Of the command that is being parsed, or that waits to start.
  size_t parsed_bytes = 0;
  std::string_view last_command;
};

} // namespace covey::redis
