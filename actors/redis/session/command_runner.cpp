#include "covey/actors/redis/session/command_runner.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/session/per_key_calls.hpp"
#include "covey/actors/redis/session/spanning_commands.hpp"
#include "covey/core/cluster/ring/key_limits.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace covey::redis {

namespace {

using core::reply;

void reject_unknown(redis_call& call) {
  const auto& arguments = call.arguments;
  auto text = "ERR unknown command '" + arguments.front().substr(0, 128)
              + "', with args beginning with: ";
  for (size_t i = 1; i < arguments.size() && text.size() < 256; ++i)
    text += "'" + arguments[i].substr(0, 128) + "' ";
  call.done(reply::error(std::move(text)));
}

/// The error for pairs of keys and values, as in MSET, of which a key is too
/// large, or nil. It must be found before the first key is written.
reply check_key_sizes(const redis_call& call, const core::keyspace* ks) {
  const auto& spec = *call.spec;
  if (!spec.writes || !spec.sets_pairs())
    return {};
  auto limit = ks == nullptr ? core::short_key_bytes
                             : core::key_limit(call.host.max_key_bytes(), *ks);
  for (auto key : spec.keys_in(call.arguments))
    if (key.size() > limit)
      return reply::error("ERR the key is too large: "
                          + std::to_string(key.size()) + " bytes, the limit is "
                          + std::to_string(limit));
  return {};
}

} // namespace

void command_runner::call_procedure(redis_call& call,
                                    const keyspace_client& keyspace,
                                    call_access access,
                                    items_to done_with_items) {
  const auto& spec = *call.spec;
  procedure_call x{
    commands_.procedure_for(spec), {}, access, keyspace.group_keys()};
  spec.for_each_key(call.arguments, [&x](std::string_view key) {
    x.keys.add(key);
  });
  x.may_be_stale
    = call.connection != nullptr && may_be_stale(*call.connection, spec);
  x.needs_executor = needs_executor(call.client, spec);
  if (x.keys.is_scattered()
      && spans_slots(spec, call.arguments, keyspace.group_keys()))
    return x.may_be_stale && call.arguments.size() - 1 <= max_separate_reads
             ? read_separately(call, keyspace, x.procedure)
             : run_spanning(call, keyspace);
  if (x.keys.is_scattered() && !x.keys.takes_any_keys())
    return call.done(reply::error(cross_slot_error));
  if (may_block(spec, call.arguments))
    return blocked_.run(call.client, spec, std::move(call.arguments), x.keys,
                        call.connection == nullptr
                          || !call.connection->has_ended_input,
                        std::move(call.done));
  if (spec.has(flag::script))
    if (auto error = scripts_.prepare_for_leader(call.client, spec,
                                                 call.arguments, x.sources);
        error.is_error())
      return call.done(std::move(error));
  x.arguments = std::move(call.arguments);
  x.done_with_items = std::move(done_with_items);
  keyspace.call(std::move(x), std::move(call.done));
}

bool command_runner::may_be_stale(const connection_state& connection,
                                  const core::command_spec& spec) const {
  // EXEC would not notice that a read after WATCH was older than the WATCH, and
  // no invalidation would follow a tracked read that was already outdated.
  return staleness_limit_ms(host_, connection.client) != 0 && !spec.writes
         && !spec.has(flag::script | flag::blocking | flag::watches)
         && !connection.multi.is_open() && connection.watched.size() == 0
         && roles_.tracking_of(connection.client.id) == nullptr;
}

void command_runner::run_single_key_call(connection_state& connection,
                                         redis_request& request,
                                         pending_call& x) {
  const auto& spec = *request.spec;
  x.procedure = &commands_.procedure_for(spec);
  x.arguments.swap(request.arguments);
  x.key = x.arguments[static_cast<size_t>(spec.keys.first)];
  x.may_be_stale
    = connection.client.accepts_stale_reads && may_be_stale(connection, spec);
  x.needs_executor = needs_executor(connection.client, spec);
  connection.keyspace.call(x);
}

void command_runner::run(const core::command_spec& spec, redis_call&& call) {
  call.spec = &spec;
  // A handler may replace `done`, and then run another command.
  auto done_with_items = std::exchange(call.done_with_items, nullptr);
  if (spec.name.empty())
    return reject_unknown(call);
  if (!spec.accepts_count(call.arguments.size()))
    return call.done(core::wrong_arity(spec.name));
  std::optional<keyspace_client> own;
  const auto& keyspace = call.connection != nullptr
                           ? call.connection->keyspace
                           : own.emplace(call.keyspace());
  if (auto access = access_of(call.host, keyspace, spec, call.arguments)) {
    call_procedure(call, keyspace, *access, std::move(done_with_items));
  } else if (spec.needs_linearizable()) {
    call.done(needs_linearizable(spec));
  } else if (auto error = check_key_sizes(call, keyspace.keyspace());
             error.is_error()) {
    call.done(std::move(error));
  } else if (spec.handler != nullptr) {
    spec.handler(call);
  } else if (spec.has(flag::per_key)) {
    sum_over_keys(call);
  } else {
    core::value_state none;
    call.done(spec.run({call.arguments, none, call.host.local_context()}));
  }
}

void command_runner::run_rewritten(redis_call call) {
  const auto& spec = commands_.row_of(call.arguments.front());
  run(spec, std::move(call));
}

void command_runner::update(redis_call call, std::string_view key) {
  const auto& called
    = commands_.procedure_for(commands_.row_of(call.arguments.front()));
  key_group keys;
  keys.add(key);
  call.keyspace().call(
    {called, std::move(call.arguments), call_access::updates_alone, keys},
    std::move(call.done));
}

} // namespace covey::redis
