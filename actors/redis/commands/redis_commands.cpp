#include "covey/actors/redis/commands/redis_commands.hpp"

#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/value_command.hpp"

namespace covey::redis {

const core::command_catalog& redis_commands() {
  static const auto result = [] {
    auto all = core::value_commands();
    const auto& on_rows = core::on_rows::linearizable_commands().rows();
    all.insert(all.end(), on_rows.begin(), on_rows.end());
    add_transaction_commands(all);
    add_connection_commands(all);
    add_client_command(all);
    add_introspection_command(all);
    add_monitoring_commands(all);
    add_pubsub_commands(all);
    add_key_commands(all);
    add_msetnx_command(all);
    add_move_commands(all);
    add_dump_commands(all);
    add_keyspace_commands(all);
    add_cluster_commands(all);
    add_sentinel_commands(all);
    add_script_commands(all);
    add_function_commands(all);
    add_combining_commands(all);
    return core::command_catalog{std::move(all)};
  }();
  return result;
}

} // namespace covey::redis
