#include "covey/actors/redis/redis_commands.hpp"

#include "covey/actors/redis/blocked_clients.hpp"
#include "covey/actors/redis/command_slots.hpp"
#include "covey/actors/redis/connection_state.hpp"
#include "covey/actors/redis/leaderless_rules.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/pack_arguments.hpp"
#include "covey/core/redis/rows/row_commands.hpp"
#include "covey/core/updates/update_command.hpp"

#include <algorithm>
#include <memory>

namespace covey::redis {

namespace {

using core::reply;

void blind_write(redis_call& call) {
  core::pack_arguments(call.arguments);
  core::value_state state;
  auto answer = reply::ok();
  // Without options there is nothing to check.
  auto is_plain = call.arguments.size() == 3 && call.spec->name == "set";
  if (!is_plain) {
    answer = call.spec->run({call.arguments, state, context_of(call.host)});
    if (!state.changed)
      return call.done(std::move(answer));
  }
  auto value
    = core::shared_bytes::take(is_plain ? call.arguments[2] : *state.value);
  send_put(call.host,
           call.operations().put(call.arguments[1], std::move(value),
                                 state.expires_at_ms),
           std::move(answer), std::move(call.done));
  call.host.slots().recycle_arguments(call.arguments);
}

void finish_key_request(redis_host& host, const ticket& id, client_answer& a) {
  auto& requests = host.slots().key_requests;
  auto x = std::move(*requests.find(id));
  requests.remove(id);
  if (a.code != errc::none)
    return x.done(error_of(a));
  if (x.run == nullptr)
    return x.done(std::move(x.on_success));
  auto state = state_of(a);
  state.is_disposable = x.spec->name == "get";
  auto result = x.run(*x.spec, {x.arguments, state, context_of(host)});
  host.slots().recycle_arguments(x.arguments);
  x.done(std::move(result));
}

void send_key_request(redis_host& host, client_op op,
                      command_slots::key_request x) {
  ticket id;
  auto* slot = host.slots().key_requests.add(id);
  if (slot == nullptr)
    return x.done(reply::error(client_memory_full));
  *slot = std::move(x);
  host.ask(std::move(op), [&host, packed = id.pack()](client_answer& a) {
    finish_key_request(host, ticket::unpack(packed), a);
  });
}

void send_to_partition(redis_call call, const core::keyspace& ks) {
  auto& host = call.host;
  if (call.spec->has(flag::blocking)) {
    host.blocked().run(std::move(call), ks);
    return;
  }
  // A session flushes its pipeline after the last command that has arrived.
  if (auto* connection = call.connection) {
    connection->partitions->add(std::move(call), ks);
    return;
  }
  auto pipeline = std::make_shared<partition_pipeline>();
  pipeline->add(std::move(call), ks);
  pipeline->flush(host);
}

void reject_unknown(redis_call& call) {
  const auto& arguments = call.arguments;
  auto text = "ERR unknown command '" + arguments.front().substr(0, 128)
              + "', with args beginning with: ";
  for (size_t i = 1; i < arguments.size() && text.size() < 256; ++i)
    text += "'" + arguments[i].substr(0, 128) + "' ";
  call.done(reply::error(std::move(text)));
}

const core::command_spec& row_of(std::string_view name) {
  static const core::command_spec unknown{"", -1, flag::hidden, reject_unknown};
  const auto* spec = redis_commands().find(name);
  return spec != nullptr ? *spec : unknown;
}

/// The error for a write to several keys of which one is too large, or nil. It
/// must be found before the first key is written.
reply check_key_sizes(const redis_call& call) {
  const auto& spec = *call.spec;
  if (!spec.writes || spec.keys.first == spec.keys.last
      || spec.has(flag::script))
    return {};
  auto limit = call.host.max_key_bytes();
  for (auto key : spec.keys_in(call.arguments))
    if (key.size() > limit)
      return reply::error("ERR the key is too large: "
                          + std::to_string(key.size()) + " bytes, the limit is "
                          + std::to_string(limit));
  return {};
}

reply describe_error(const client_answer& a) {
  auto text = a.text.empty() ? std::string{to_string(a.code)} : a.text;
  // NOREPLICAS already means that the write may have happened.
  if (a.maybe_written && a.code != errc::quorum_not_met)
    return reply::error("UNKNOWN " + text);
  switch (a.code) {
    case errc::empty_key:
      return reply::error(
        "ERR an empty key cannot be written: use a key of at least one byte");
    case errc::key_too_large:
      return reply::error("ERR the key is too large: " + text);
    // What clients of a Redis Cluster ask again for.
    case errc::overloaded:
    case errc::behind:
    case errc::timed_out:
    case errc::deadline_expired:
    case errc::connection_lost:
    case errc::stale_epoch:
    case errc::not_owner:
      return reply::error("TRYAGAIN " + text);
    case errc::unavailable:
    case errc::shutting_down:
    case errc::disk_lost:
      return reply::error("CLUSTERDOWN " + text);
    case errc::quorum_not_met:
      return reply::error("NOREPLICAS " + text);
    case errc::read_only:
      return reply::error("READONLY " + text);
    case errc::disk_full:
      return reply::error("MISCONF " + text);
    default:
      return reply::error("ERR " + text);
  }
}

} // namespace

redis_request::redis_request(std::vector<std::string> line)
  : arguments(std::move(line)), spec(&row_of(arguments.front())) {
  // Hidden commands with keys are steps of other commands.
  if (spec->has(flag::hidden) && spec->keys.first != 0)
    spec = &row_of({});
}

bool redis_request::is_valid() const {
  return spec->handler != reject_unknown
         && spec->accepts_count(arguments.size());
}

const core::command_table& redis_commands() {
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
    add_script_commands(all);
    add_combining_commands(all);
    return core::command_table{std::move(all)};
  }();
  return result;
}

core::value_state state_of(client_answer& a) {
  core::value_state result;
  if (!a.values.empty())
    result.value = std::move(a.values.front());
  if (!a.expires_at_ms.empty())
    result.expires_at_ms = a.expires_at_ms.front();
  return result;
}

core::command_context context_of(redis_host& host) {
  core::command_context result;
  result.random = host.random();
  result.now_ms = host.date_ms();
  result.max_value_bytes = SIZE_MAX;
  return result;
}

void read(redis_call call, std::string_view key, value_function* run) {
  auto op = call.operations().get(key);
  send_key_request(
    call.host, std::move(op),
    {std::move(call.done), {}, run, call.spec, std::move(call.arguments)});
}

void run_command(const core::command_spec& spec, redis_call call) {
  call.spec = &spec;
  const auto* ks = linearizable_keyspace(call.host, call.client.database);
  if (!spec.accepts_count(call.arguments.size())) {
    call.done(core::wrong_arity(spec.name));
  } else if (ks != nullptr && runs_at_leader(spec, call.arguments)) {
    send_to_partition(std::move(call), *ks);
  } else if (spec.needs_linearizable()) {
    call.done(needs_linearizable(spec));
  } else if (auto error = check_key_sizes(call); error.is_error()) {
    call.done(std::move(error));
  } else if (spec.handler != nullptr) {
    spec.handler(call);
  } else if (!spec.is_value_command()) {
    core::value_state none;
    call.done(spec.run({call.arguments, none, context_of(call.host)}));
  } else if (deletes_locally(call.host, call.client, spec, call.arguments)) {
    delete_locally(call);
  } else if (spec.has(flag::per_key)) {
    sum_over_keys(call);
  } else if (spec.is_blind_write(call.arguments)) {
    blind_write(call);
  } else {
    core::key_bytes key{call.arguments[1]};
    if (spec.writes)
      update(std::move(call), key);
    else
      read(std::move(call), key, core::execute_command);
  }
}

void run_rewritten(redis_call call) {
  const auto& spec = row_of(call.arguments.front());
  run_command(spec, std::move(call));
}

void update(redis_call call, std::string_view key) {
  core::pack_arguments(call.arguments);
  send_update(call.host, call.operations().mutate(key, call.arguments),
              std::move(call.done));
}

core::operation_events take_events(client_answer& a) {
  auto values = std::exchange(a.values, {});
  auto events
    = values.empty() ? std::nullopt : core::decode_events(values.front());
  return events ? std::move(*events) : core::operation_events{};
}

reply needs_linearizable(const core::command_spec& spec) {
  return reply::error("ERR the command '" + std::string{spec.name}
                      + "' needs a keyspace with the policy 'linearizable': "
                        "create one, and list it in redis.databases");
}

void send_update(redis_host& host, client_op op, reply_to done) {
  auto keyspace = op.keyspace;
  auto at_leader = op.is<partition_operation>();
  host.ask(std::move(op), [&host, keyspace, at_leader,
                           done = std::move(done)](client_answer& a) mutable {
    auto answer = core::decode_reply(a.reply.view());
    auto result
      = a.code == errc::none && answer ? std::move(*answer) : error_of(a);
    if (!at_leader)
      return done(std::move(result));
    host.pubsub().dispatch(
      keyspace, take_events(a),
      [done = std::move(done), result = std::move(result)]() mutable {
        done(std::move(result));
      });
  });
}

void send_put(redis_host& host, client_op op, reply on_success, reply_to done) {
  send_key_request(
    host, std::move(op),
    {std::move(done), std::move(on_success), nullptr, nullptr, {}});
}

operation_factory operations_of(const redis_host& host,
                                const redis_client& client) {
  return {core::keyspace_id(host.databases()[client.database]), client.level};
}

core::reply partly_applied(const core::reply& error) {
  auto result = reply::error("UNKNOWN the command may be partly applied; read "
                             "its keys before you retry ("
                             + error.text + ")");
  result.number = error.number;
  return result;
}

bool may_have_applied(const core::reply& error) {
  return error.text.rfind("UNKNOWN ", 0) == 0
         || error.text.rfind("NOREPLICAS ", 0) == 0;
}

core::reply error_of(const client_answer& a) {
  auto result = describe_error(a);
  result.number = static_cast<int64_t>(a.code);
  return result;
}

} // namespace covey::redis
