// What the handler of a command gets.

#pragma once

#include "covey/actors/redis/session/connection_state.hpp"

namespace covey::redis {

/// A running command. Its handler must call `done`, now or later.
struct redis_call {
  redis_host& host;
  /// Valid only until the handler returns.
  redis_client& client;
  std::vector<std::string> arguments;
  reply_to done;
  /// Null if another command, such as EXEC, has started this one.
  connection_state* connection = nullptr;
  /// As in `command_claim`.
  bool joins_pipeline = false;
  /// Set by `command_runner`.
  const core::command_spec* spec = nullptr;
  /// May be set. Only `command_runner` uses it, as in `procedure_call`.
  items_to done_with_items{};

  /// Takes the arguments without the name of the command.
  std::vector<std::string> take_operands() {
    arguments.erase(arguments.begin());
    return std::move(arguments);
  }
  /// For the steps of a handler. It stays valid after the client has changed
  /// its database or disconnected.
  keyspace_client keyspace() const {
    return {host, scope_of(host, client)};
  }
};

/// Closes the connection of `call` without a reply. Unlike an error, that makes
/// every client library try its next address.
void disconnect(redis_call& call);

using value_function
  = core::reply(const core::command_spec&, const core::command_call&);
/// Reads `key` and replies with the result of `run` on its value.
void read(redis_call call, std::string_view key, value_function* run);

} // namespace covey::redis
