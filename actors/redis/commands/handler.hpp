// Gives the handler of a command the services that it names.

#pragma once

#include "covey/actors/redis/session/redis_call.hpp"

namespace covey::redis {

using row = core::command_spec;
using command_rows = std::vector<row>;

template <class Result, class... Services>
void call_with_services(Result (*handler)(redis_call&, Services&...),
                        redis_call& call) {
  [[maybe_unused]] const auto& worker = call.host.workers();
  if constexpr (std::is_void_v<Result>)
    handler(call, worker.find_service<Services>()...);
  else
    call.done(handler(call, worker.find_service<Services>()...));
}

/// The function for the row of a handler. After its call, a handler takes
/// references to any services of its worker. It either returns its reply, or
/// calls `done`, now or later.
template <auto Handler>
void handle(redis_call& call) {
  call_with_services(Handler, call);
}

/// The same for the part of a handler that runs on another worker.
template <class Command, class... Services>
void run_with_services(void (*part)(redis_host&, const Command&,
                                    const reply_to&, Services&...),
                       redis_host& host, const Command& command,
                       const reply_to& done) {
  part(host, command, done, host.workers().find_service<Services>()...);
}

// Each of these adds the rows of one family of commands.
void add_transaction_commands(command_rows& out);
void add_connection_commands(command_rows& out);
void add_client_command(command_rows& out);
void add_introspection_command(command_rows& out);
void add_monitoring_commands(command_rows& out);
void add_pubsub_commands(command_rows& out);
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

} // namespace covey::redis
