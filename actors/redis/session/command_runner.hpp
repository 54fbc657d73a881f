// Runs a command as a procedure call, or through its handler.

#pragma once

#include "covey/actors/redis/services/client_roles.hpp"
#include "covey/actors/redis/services/script_calls.hpp"
#include "covey/actors/redis/session/redis_call.hpp"
#include "covey/core/redis/command_catalog.hpp"

namespace covey::redis {

/// Each worker has one.
class command_runner {
public:
  command_runner(redis_host& host, const core::command_catalog& commands,
                 script_calls& scripts, blocked_clients& blocked,
                 const client_roles& roles)
    : host_(host), commands_(commands), scripts_(scripts), blocked_(blocked),
      roles_(roles) {}

  /// Checks the arity and runs the command.
  void run(const core::command_spec& spec, redis_call&& call);
  /// Runs the command that a handler has put in `call.arguments`.
  void run_rewritten(redis_call call);
  /// Runs `call.arguments` as a read-modify-write of `key`.
  void update(redis_call call, std::string_view key);
  /// Runs a request for which `is_single_key_call` holds and that has an
  /// `access_of`, as `run` would. `x` takes its arguments.
  void run_single_key_call(connection_state& connection, redis_request& request,
                           pending_call& x);

  /// Whether a nearby replica may serve the connection's next command, provided
  /// that it runs as a procedure call.
  bool may_be_stale(const connection_state& connection,
                    const core::command_spec& spec) const;

private:
  /// As in `pending_call`.
  bool needs_executor(const redis_client& client,
                      const core::command_spec& spec) const {
    return spec.has(flag::script) || roles_.tracking_of(client.id) != nullptr;
  }
  void call_procedure(redis_call& call, const keyspace_client& keyspace,
                      call_access access, items_to done_with_items);

  redis_host& host_;
  const core::command_catalog& commands_;
  script_calls& scripts_;
  blocked_clients& blocked_;
  const client_roles& roles_;
};

} // namespace covey::redis
