#include "covey/actors/redis/session/command_runner.hpp"

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/commands/script_runner.hpp"
#include "covey/actors/redis/services/blocked_clients.hpp"
#include "covey/actors/redis/services/message_publisher.hpp"
#include "covey/actors/redis/session/connection_state.hpp"
#include "covey/actors/redis/session/spanning_commands.hpp"
#include "covey/core/cluster/ring/key_limits.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/merge_commands.hpp"
#include "covey/core/redis/procedures.hpp"

#include <algorithm>
#include <memory>

namespace covey::redis {

namespace {

using core::reply;

void call_procedure(redis_call& call, const keyspace_client& keyspace,
                    call_access access) {
  const auto& spec = *call.spec;
  procedure_call x{procedure_for(spec), {}, access, keyspace.group_keys()};
  spec.for_each_key(call.arguments, [&x](std::string_view key) {
    x.keys.add(key);
  });
  x.may_be_stale = call.connection != nullptr
                   && may_be_stale(call.host, *call.connection, spec);
  if (x.keys.is_scattered()
      && spans_slots(spec, call.arguments, keyspace.group_keys()))
    return x.may_be_stale && call.arguments.size() - 1 <= max_separate_reads
             ? read_separately(call, keyspace, x.procedure)
             : run_spanning(call, keyspace);
  if (x.keys.is_scattered())
    return call.done(reply::error(cross_slot_error));
  if (may_block(spec, call.arguments))
    return call.host.blocked().run(call, x.keys);
  if (spec.has(flag::script))
    if (auto error = prepare_for_leader(call, spec, call.arguments, &x.sources);
        error.is_error())
      return call.done(std::move(error));
  x.arguments = std::move(call.arguments);
  keyspace.call(std::move(x), std::move(call.done));
}

bool needs_merging(const core::command_spec& spec) {
  return spec.keys.first != 0 && spec.has(flag::write | flag::watches);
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
  static const auto& table = redis_commands();
  if (const auto* spec = table.find(name))
    return *spec;
  static const core::command_spec unknown{"", -1, flag::hidden, reject_unknown};
  return unknown;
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

const core::procedure& procedure_for(const core::command_spec& spec) {
  static const auto& rows = redis_commands().rows();
  static const auto all = [] {
    std::vector<core::procedure> result;
    result.reserve(rows.size());
    for (const auto& x : rows)
      result.push_back(core::procedure_of(x));
    return result;
  }();
  return all.at(static_cast<size_t>(&spec - rows.data()));
}

redis_request::redis_request(std::vector<std::string> line) {
  swap_line(line);
}

void redis_request::swap_line(std::vector<std::string>& line) {
  arguments.swap(line);
  spec = &row_of(arguments.front());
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
    add_sentinel_commands(all);
    add_script_commands(all);
    add_function_commands(all);
    add_combining_commands(all);
    return core::command_table{std::move(all)};
  }();
  return result;
}

void read(redis_call call, std::string_view key, value_function* run) {
  auto keyspace = call.keyspace();
  keyspace.read(key, [&host = call.host, spec = call.spec, run,
                      arguments = std::move(call.arguments),
                      done = std::move(call.done)](client_answer& a) {
    auto state = state_of(a);
    done(a.code != errc::none
           ? error_of(a.failure())
           : run(*spec, {arguments, state, host.local_context()}));
  });
}

bool runs_at_leader(const core::command_spec& spec,
                    const std::vector<std::string>& arguments) {
  if (!spec.runs_on_rows() || spec.has(flag::exclusive | flag::publishes))
    return false;
  for (size_t i = 3; spec.has(flag::db_option) && i < arguments.size(); ++i)
    if (core::lower(arguments[i]) == "db")
      return false;
  return true;
}

bool may_block(const core::command_spec& spec,
               const std::vector<std::string>& arguments) {
  if (!spec.has(flag::blocks_by_option))
    return spec.has(flag::blocking);
  for (size_t i = 1; i < arguments.size(); ++i) {
    auto word = core::lower(arguments[i]);
    if (word == "block" || word == "streams")
      return word == "block";
    // The group and the consumer can have any name.
    i += word == "group" ? 2 : 0;
  }
  return false;
}

std::optional<call_access>
access_of(const redis_host& host, const keyspace_client& keyspace,
          const core::command_spec& spec,
          const std::vector<std::string>& arguments) {
  auto count = arguments.size();
  if (!spec.is_value_command() || (spec.has(flag::per_key) && count > 2)) {
    if (!runs_at_leader(spec, arguments) || !keyspace.is_linearizable())
      return std::nullopt;
    return spec.writes ? call_access::updates_alone : call_access::reads;
  }
  if (!spec.writes)
    return spec.has(flag::plain_get) ? call_access::gets : call_access::reads;
  if (count == 3 && spec.has(flag::plain_set))
    return call_access::sets;
  if (spec.is_blind_write(arguments))
    return call_access::overwrites;
  if (spec.has(flag::per_key)
      && allows_only_plain_writes(host, keyspace.scope(), arguments[1]))
    return std::nullopt;
  return spec.has(flag::no_batch) ? call_access::updates_alone
                                  : call_access::updates;
}

uint32_t staleness_limit_ms(const redis_host& host,
                            const redis_client& client) {
  if (!client.accepts_stale_reads)
    return 0;
  const auto* ks = host.view().find_keyspace(scope_of(host, client).keyspace);
  return ks != nullptr ? core::staleness_limit_ms(host.view(), *ks) : 0;
}

bool may_be_stale(redis_host& host, const connection_state& connection,
                  const core::command_spec& spec) {
  // EXEC would not notice that a read after WATCH was older than the WATCH, and
  // no invalidation would follow a tracked read that was already outdated.
  return staleness_limit_ms(host, connection.client) != 0 && !spec.writes
         && !spec.has(flag::script | flag::blocking | flag::watches)
         && !connection.multi.is_open() && connection.watched.size() == 0
         && host.pubsub().tracking().find(connection.client.id) == nullptr;
}

bool can_be_merged(const core::command_spec& spec,
                   const std::vector<std::string>& arguments) {
  return !needs_merging(spec) || core::can_merge(spec, arguments);
}

std::optional<reply> merge_refusal(redis_host& host, size_t database,
                                   const redis_request& request) {
  const auto& spec = *request.spec;
  if (!needs_merging(spec))
    return std::nullopt;
  const auto* ks = host.view().find_keyspace(host.keyspace_id_of(database));
  if (ks == nullptr || !ks->is_mergeable() || spec.needs_linearizable()
      || can_be_merged(spec, request.arguments) || request.keys().empty())
    return std::nullopt;
  return reply::error(core::cannot_merge_text(spec));
}

reply prepare_for_leader(const redis_call& call, const core::command_spec& spec,
                         std::vector<std::string>& arguments,
                         std::vector<call_source>* sources) {
  if (!spec.has(flag::script))
    return {};
  call_source named;
  auto* to = sources != nullptr ? &named : nullptr;
  if (!spec.has(flag::function)) {
    if (!resolve_script(spec, arguments, call.host, call.client, to))
      return reply::error(no_such_script);
  } else if (auto error
             = resolve_function(spec, arguments, call.host, call.client, to);
             error.is_error()) {
    return error;
  }
  auto is_named = named.text != nullptr;
  if (is_named)
    sources->push_back(std::move(named));
  if (!spec.writes)
    arguments.front() = is_named ? "evalsha_ro" : "eval_ro";
  else if (call.client.rights->has(core::keyspace_right::admin,
                                   call.client.database))
    arguments.front() = is_named ? "evalsha" : "eval";
  else
    arguments.front() = is_named ? evalsha_without_flush : eval_without_flush;
  return {};
}

bool is_single_key_call(const redis_request& request) {
  const auto& [arguments, spec] = request;
  const auto& keys = spec->keys;
  auto count = static_cast<int64_t>(arguments.size());
  return keys.first > 0 && keys.first < count
         && keys.first == (keys.last < 0 ? count + keys.last : keys.last)
         && spec->find_keys == nullptr
         && !spec->has(flag::blocking | flag::script);
}

void run_single_key_call(redis_host& host, connection_state& connection,
                         redis_request& request, pending_call& x) {
  const auto& spec = *request.spec;
  x.procedure = &procedure_for(spec);
  x.arguments.swap(request.arguments);
  x.key = x.arguments[static_cast<size_t>(spec.keys.first)];
  x.may_be_stale = connection.client.accepts_stale_reads
                   && may_be_stale(host, connection, spec);
  connection.keyspace.call(x);
}

void run_command(const core::command_spec& spec, redis_call&& call) {
  call.spec = &spec;
  if (!spec.accepts_count(call.arguments.size()))
    return call.done(core::wrong_arity(spec.name));
  std::optional<keyspace_client> own;
  const auto& keyspace = call.connection != nullptr
                           ? call.connection->keyspace
                           : own.emplace(call.keyspace());
  if (auto access = access_of(call.host, keyspace, spec, call.arguments)) {
    call_procedure(call, keyspace, *access);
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

void run_rewritten(redis_call call) {
  const auto& spec = row_of(call.arguments.front());
  run_command(spec, std::move(call));
}

void update(redis_call call, std::string_view key) {
  const auto& called = procedure_for(row_of(call.arguments.front()));
  key_group keys;
  keys.add(key);
  call.keyspace().call(
    {called, std::move(call.arguments), call_access::updates_alone, keys},
    std::move(call.done));
}

reply needs_linearizable(const core::command_spec& spec) {
  return reply::error(
    "ERR the command '" + std::string{spec.name}
    + "' needs a keyspace with the policy 'linearizable': "
      "start a new node with --preset=redis, or give database N a new, empty "
      "keyspace with 'covey keyspace add NAME --serves redis:N'");
}

keyspace_scope scope_of(const redis_host& host, const redis_client& client) {
  keyspace_scope result{host.keyspace_id_of(client.database), client.level,
                        holds_requests(client)};
  // A command ends in the keyspaces for which its rights were checked, even if
  // a database has got another keyspace since.
  if (client.rights && &client.rights->databases() != &host.databases()) {
    const auto& names = client.rights->databases();
    result.keyspace = client.database < names.size()
                        ? core::keyspace_id(names[client.database])
                        : 0;
  }
  // There, ONE would let commands such as MOVE read a stale value.
  if (result.level.level != core::consistency_level::keyspace_default
      && has_leaders(host, result.keyspace))
    result.level = {};
  return result;
}

keyspace_client keyspace_of(redis_host& host, size_t database, bool is_held) {
  return {host, {host.keyspace_id_of(database), {}, is_held}};
}

} // namespace covey::redis
