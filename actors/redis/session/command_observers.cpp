#include "covey/actors/redis/session/command_observers.hpp"

namespace covey::redis {

std::shared_ptr<const std::vector<counted_command>>
command_observers::queued_commands(const connection_state& connection) const {
  auto result = std::make_shared<std::vector<counted_command>>();
  result->reserve(connection.multi.size());
  auto database = connection.client.database;
  for (const auto& x : connection.multi.requests()) {
    result->push_back(
      {x.spec, database, access_.audit_line(connection.client, x, database)});
    database = database_after(host_, x, database);
  }
  return result;
}

void command_observers::note_start(const connection_state& connection,
                                   const core::command_spec& spec,
                                   started_command& out) const {
  out.spec = &spec;
  out.database = connection.next_database();
  out.started_us = connection.active_us;
  out.is_queued = connection.multi.is_open() && !spec.has(flag::no_queue);
  out.is_dropped = out.is_rejected = false;
  if (spec.has(flag::runs_queue))
    out.transaction = queued_commands(connection);
}

} // namespace covey::redis
