#include "covey/actors/redis/session/command_accounts.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

void note_keys(const redis_request& request, core::accessed_keys& out) {
  const auto& spec = *request.spec;
  // Any other key may be in another database.
  if (spec.has(flag::db_option))
    return out.add(request.arguments[1]);
  if (spec.keys.first != 0)
    spec.for_each_key(request.arguments, [&out](std::string_view key) {
      out.add(key);
    });
}

/// The rights to see keys and scripts are those on one keyspace.
bool spans_databases(const started_command& x) {
  return x.transaction
         && std::any_of(x.transaction->begin(), x.transaction->end(),
                        [&x](const counted_command& queued) {
                          return queued.database != x.database;
                        });
}

} // namespace

void begin_trace(const connection_state& connection,
                 const redis_request& request, running_command& command) {
  command.trace = command.host.traces().open();
  if (command.started.is_rejected)
    return;
  auto& keys = command.trace->keys;
  const auto& spec = *request.spec;
  if (spec.has(flag::runs_queue)) {
    keys.expect(connection.multi.size(), command.id);
    for (const auto& queued : connection.multi.requests())
      note_keys(queued, keys);
    return;
  }
  // The other commands have few keys, however many arguments they have.
  if (spec.keys.last < 0 && spec.keys.step > 0)
    keys.expect((request.arguments.size() - 1)
                  / static_cast<size_t>(spec.keys.step),
                command.id);
  note_keys(request, keys);
}

void command_accounts::sample(const running_command& command,
                              const redis_client& client,
                              const core::request_cost& cost, double weight) {
  const auto& started = command.started;
  const auto& spec = *started.spec;
  core::request_labels labels{"redis", rights_->audited_user(), client.name,
                              client.address,
                              spec.name.empty() ? "(unknown)" : spec.name};
  if (!started.is_rejected
      && (verb_of(spec) || spec.has(flag::script | flag::runs_queue)))
    labels.keyspace = command.host.keyspace_name_of(started.database);
  if (command.trace && !spans_databases(started)) {
    labels.script = command.trace->script;
    return meter_.sample(labels, command.trace->keys, cost, weight);
  }
  core::accessed_keys keys;
  if (command.is_call)
    keys.add(command.summary.empty() ? command.key : command.saved_key.view());
  meter_.sample(labels, keys, cost, weight);
}

} // namespace covey::redis
