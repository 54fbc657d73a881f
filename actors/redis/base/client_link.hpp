// How services and commands reach a connected client.

#pragma once

#include "covey/actors/ports/port_session.hpp"
#include "covey/actors/redis/base/redis_client.hpp"
#include "covey/core/values/reply.hpp"

#include <memory>
#include <optional>

namespace covey::redis {

/// The part of a connection's state that services may read.
struct client_state : connection_flags {
  redis_client client;
  /// The keyspace that was selected for all of its subscriptions, or
  /// core::all_keyspaces if there were several.
  std::string subscribed_keyspace;
  /// By redis_host::now_us: the connection's start, and its last command's.
  uint64_t opened_us = 0;
  uint64_t active_us = 0;
  /// When a command has last ended.
  uint64_t answered_us = 0;
  std::string_view last_command;
};

/// The memory of a connection, in bytes.
struct client_buffers {
  size_t input = 0;
  size_t output = 0;
  size_t transaction = 0;
  uint64_t total = 0;
  /// Set between MULTI and EXEC.
  std::optional<size_t> queued_commands;
};

class client_link {
public:
  virtual ~client_link() = default;

  virtual client_state& state() = 0;
  redis_client& client() {
    return state().client;
  }
  /// Keeps the link alive while steps run that can end connections.
  virtual std::shared_ptr<client_link> retain() = 0;

  /// Sends a reply before the last one of the running exclusive command.
  virtual void send_ahead(const core::reply& x) = 0;
  /// Sends a message that is no reply.
  virtual void deliver(core::shared_message_ptr message) = 0;
  /// The bytes that wait behind such messages.
  virtual size_t backlog() const = 0;
  /// Whether the replies of all commands before that number are in the output.
  virtual bool has_answered(uint64_t end) const = 0;
  /// Whether a new connection could take the place of this one: it has no
  /// unanswered or partly received command, and no MULTI or WATCH.
  virtual bool is_at_rest() const = 0;
  virtual client_buffers buffers() const = 0;
  /// For `covey clients`.
  virtual void set_label(client_label which, std::string_view text) = 0;

  // As in `port_session`.
  virtual void drain() = 0;
  virtual void kill(std::string_view why) = 0;
};

} // namespace covey::redis
