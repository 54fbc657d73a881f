// The port's command table, dispatch, and helpers for command handlers.

#pragma once

#include "covey/actors/ports/keyspace_client.hpp"
#include "covey/actors/redis/base/redis_host.hpp"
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
void add_sentinel_commands(command_rows& out);
void add_script_commands(command_rows& out);
void add_function_commands(command_rows& out);
void add_combining_commands(command_rows& out);

/// A command line and its table row, which is looked up once.
struct redis_request {
  /// `line` starts with the command name. An unknown name gets a row whose
  /// handler replies with an error.
  explicit redis_request(std::vector<std::string> line);
  /// Has no line until `swap_line`.
  redis_request() = default;

  /// Takes `line` as the constructor does, and leaves the previous one in it.
  void swap_line(std::vector<std::string>& line);

  /// Whether the command exists and has the right number of arguments.
  bool is_valid() const;
  std::vector<std::string_view> keys() const {
    return spec->keys_in(arguments);
  }

  std::vector<std::string> arguments;
  /// Never null if there is a line.
  const core::command_spec* spec = nullptr;
};

keyspace_scope scope_of(const redis_host& host, const redis_client& client);
keyspace_client keyspace_of(redis_host& host, size_t database,
                            bool is_held = false);
/// Whether the client's requests wait out a stall. A client of the cluster port
/// tries other nodes instead, and nobody waits for the port's own commands.
inline bool holds_requests(const redis_client& client) {
  return !client.is_on_cluster_port && client.id != 0;
}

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
  /// Set by `run_command`.
  const core::command_spec* spec = nullptr;

  /// For the steps of a handler. It stays valid after the client has changed
  /// its database or disconnected.
  keyspace_client keyspace() const {
    return {host, scope_of(host, client)};
  }
};

/// Whether a linearizable keyspace runs this command line at one partition's
/// leader. Commands on a whole database and across databases have handlers.
bool runs_at_leader(const core::command_spec& spec,
                    const std::vector<std::string>& arguments);

/// False for XREAD and XREADGROUP without BLOCK, too.
bool may_block(const core::command_spec& spec,
               const std::vector<std::string>& arguments);

/// Set if `keyspace` runs this valid command line as one procedure call.
std::optional<call_access> access_of(const redis_host& host,
                                     const keyspace_client& keyspace,
                                     const core::command_spec& spec,
                                     const std::vector<std::string>& arguments);

/// The bound on the staleness of the client's reads in its database. 0 unless
/// it has sent READONLY, and the keyspace allows stale reads.
uint32_t staleness_limit_ms(const redis_host& host, const redis_client& client);

/// Whether a nearby replica may serve the connection's next command, provided
/// that it runs as a procedure call.
bool may_be_stale(redis_host& host, const connection_state& connection,
                  const core::command_spec& spec);

/// Whether a mergeable keyspace has this command of the leaderless policies.
/// `arguments` must hold at least its name.
bool can_be_merged(const core::command_spec& spec,
                   const std::vector<std::string>& arguments);

/// The error for a valid request that `database` refuses because it is
/// mergeable.
std::optional<core::reply> merge_refusal(redis_host& host, size_t database,
                                         const redis_request& request);

/// Gives a script the form in which it travels, and restricts it to the rights
/// of the client of `call`. A call in a pipeline has `sources`, and can leave
/// the script's source there. Returns an error, or nil.
core::reply prepare_for_leader(const redis_call& call,
                               const core::command_spec& spec,
                               std::vector<std::string>& arguments,
                               std::vector<call_source>* sources);
/// `spec` is a row of `redis_commands`.
const core::procedure& procedure_for(const core::command_spec& spec);

/// Whether `access_of` alone decides how a valid request runs, because it has
/// exactly one key and needs no preparation.
bool is_single_key_call(const redis_request& request);
/// Runs such a request as `run_command` would. `x` takes its arguments.
void run_single_key_call(redis_host& host, connection_state& connection,
                         redis_request& request, pending_call& x);

/// Checks the arity and runs the command.
void run_command(const core::command_spec& spec, redis_call&& call);
/// Runs the command that a handler has put in `call.arguments`.
void run_rewritten(redis_call call);
/// Replies with up to `limit` keys of a slot as CLUSTER KEYSLOT computes it, or
/// without a limit with their number.
void report_slot(redis_call& call, uint32_t slot, std::optional<size_t> limit);
/// Runs a command that has `flag::per_key`.
void sum_over_keys(redis_call& call);

using value_function
  = core::reply(const core::command_spec&, const core::command_call&);
/// Reads `key` and replies with the result of `run` on its value.
void read(redis_call call, std::string_view key, value_function* run);
/// Runs `call.arguments` as a read-modify-write of `key`.
void update(redis_call call, std::string_view key);
/// The error for a command that the selected keyspace's policy does not have.
core::reply needs_linearizable(const core::command_spec& spec);
inline constexpr const char* cross_slot_error
  = "CROSSSLOT Keys in request don't hash to the same slot";

/// The `number` that marks a nil as `no_reply`. An ordinary nil has the number
/// 0, and `reply::null_array` has 1.
inline constexpr int64_t no_reply_marker = 2;

/// Nothing is sent for this reply: the connection is closing, or the command
/// has sent its replies itself.
inline core::reply no_reply() {
  return {core::reply::kind::nil, no_reply_marker, {}, {}};
}
inline bool is_no_reply(const core::reply& x) {
  return x.what == core::reply::kind::nil && x.number == no_reply_marker;
}

/// The only function that turns a failure into a Redis error.
[[gnu::cold]] core::reply error_of(const request_failure& x);
/// The reply of a command that has failed with `error` after writing something.
core::reply partly_applied(const core::reply& error);
/// Whether a command that has failed with `error` may have had an effect.
bool may_have_applied(const core::reply& error);

} // namespace covey::redis
