// The port's command table, dispatch, and helpers for command handlers.

#pragma once

#include "covey/actors/redis/operation_factory.hpp"
#include "covey/actors/redis/redis_host.hpp"
#include "covey/core/redis/command_table.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace covey::redis {

namespace flag = core::command_flag;

struct connection_state;

/// Every command: the value commands of core/redis and the rows added below.
const core::command_table& redis_commands();

using row = core::command_spec;
using command_rows = std::vector<row>;

void add_connection_commands(command_rows& out);
void add_client_command(command_rows& out);
void add_introspection_command(command_rows& out);
void add_monitoring_commands(command_rows& out);
void add_pubsub_commands(command_rows& out);
void add_transaction_commands(command_rows& out);
void add_key_commands(command_rows& out);
void add_msetnx_command(command_rows& out);
void add_move_commands(command_rows& out);
void add_dump_commands(command_rows& out);
void add_keyspace_commands(command_rows& out);
void add_cluster_commands(command_rows& out);
void add_script_commands(command_rows& out);
void add_combining_commands(command_rows& out);

/// A command line and its table row, which is looked up once.
struct redis_request {
  /// `line` starts with the command name. An unknown name gets a row whose
  /// handler replies with an error.
  explicit redis_request(std::vector<std::string> line);

  /// Whether the command exists and has the right number of arguments.
  bool is_valid() const;
  std::vector<std::string_view> keys() const {
    return spec->keys_in(arguments);
  }

  std::vector<std::string> arguments;
  /// Never null.
  const core::command_spec* spec;
};

operation_factory operations_of(const redis_host& host,
                                const redis_client& client);

/// A running command. Its handler must call `done`, now or later.
struct redis_call {
  redis_host& host;
  /// Valid only until the handler returns.
  redis_client& client;
  std::vector<std::string> arguments;
  reply_to done;
  /// Null if another command, such as EXEC, has started this one.
  connection_state* connection = nullptr;
  /// Set by `run_command`.
  const core::command_spec* spec = nullptr;

  operation_factory operations() const {
    return operations_of(host, client);
  }
};

/// Checks the arity and runs the command.
void run_command(const core::command_spec& spec, redis_call call);
/// Runs the command that a handler has put in `call.arguments`.
void run_rewritten(redis_call call);
/// Runs a command that has `flag::per_key`.
void sum_over_keys(redis_call& call);

/// The context for commands that the port evaluates itself.
core::command_context context_of(redis_host& host);
using value_function
  = core::reply(const core::command_spec&, const core::command_call&);
/// Reads `key` and replies with the result of `run` on its value.
void read(redis_call call, std::string_view key, value_function* run);
/// Runs `call.arguments` as a read-modify-write of `key`.
void update(redis_call call, std::string_view key);
/// Sends a mutation and passes on its reply. For a transaction, that is an
/// array of replies, an error, or nil if the key does not have the expected
/// version.
void send_update(redis_host& host, client_op op, reply_to done);
/// Removes the events from the response of a partition's leader.
core::operation_events take_events(client_answer& a);
/// The error for a command that the selected keyspace's policy does not have.
core::reply needs_linearizable(const core::command_spec& spec);
/// Sends a put and replies with `on_success` or an error.
void send_put(redis_host& host, client_op op, core::reply on_success,
              reply_to done);

/// Takes the latest value out of the response to a get.
core::value_state state_of(client_answer& a);
core::reply error_of(const client_answer& a);
/// The reply of a command that has failed with `error` after writing something.
core::reply partly_applied(const core::reply& error);
/// Whether a command that has failed with `error` may have had an effect.
bool may_have_applied(const core::reply& error);

} // namespace covey::redis
