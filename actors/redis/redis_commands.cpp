// Which commands there are, and how those of one key are run.

#include "covey/actors/redis/redis_host.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/updates/update_command.hpp"

#include <algorithm>
#include <memory>

namespace covey::redis {

namespace {

using core::reply;

void send_update(redis_host& host, client_op op, reply_to done) {
  op.as<value_write>().replaces = true;
  std::vector<client_op> ops;
  ops.push_back(std::move(op));
  host.ask(std::move(ops), [done = std::move(done)](auto& answers) {
    const auto& a = answers.front();
    auto answer = core::decode_reply(a.reply);
    done(a.code == errc::none && answer ? std::move(*answer) : error_of(a));
  });
}

/// One that says nothing of the value before.
void replace(redis_call call) {
  core::value_state state;
  auto answer = core::execute(call.arguments, state, context_of(call.host));
  if (!state.changed) {
    call.done(std::move(answer));
    return;
  }
  auto op = operation(call, client_verb::put, std::move(call.arguments[1]));
  op.as<value_write>().replaces = true;
  op.as<client_put>().value = std::move(*state.value);
  op.as<value_write>().expires_at_ms = state.expires_at_ms;
  call.host.ask({std::move(op)}, [answer = std::move(answer),
                                  done = std::move(call.done)](auto& answers) {
    const auto& a = answers.front();
    done(a.code == errc::none ? answer : error_of(a));
  });
}

reply unknown(const std::vector<std::string>& arguments) {
  auto text = "ERR unknown command '" + arguments.front().substr(0, 128)
              + "', with args beginning with: ";
  for (size_t i = 1; i < arguments.size() && text.size() < 256; ++i)
    text += "'" + arguments[i].substr(0, 128) + "' ";
  return reply::error(std::move(text));
}

bool has_arity(int arity, size_t n) {
  return arity > 0 ? static_cast<int>(n) == arity
                   : static_cast<int>(n) >= -arity;
}

const redis_command* find(const std::string& name) {
  const auto& all = redis_commands();
  auto i = all.find(core::lower(name));
  return i != all.end() ? &i->second : nullptr;
}

} // namespace

const redis_command_table& redis_commands() {
  static const auto result = [] {
    redis_command_table all;
    add_connection_commands(all);
    add_key_commands(all);
    add_msetnx_command(all);
    add_move_commands(all);
    add_keyspace_commands(all);
    add_cluster_commands(all);
    add_script_commands(all);
    add_combining_commands(all);
    return all;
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

void read(redis_call call, std::string key, value_function* run) {
  auto op = operation(call, client_verb::get, std::move(key));
  call.host.ask({std::move(op)},
                [run, &host = call.host, arguments = std::move(call.arguments),
                 done = std::move(call.done)](auto& answers) {
                  auto& a = answers.front();
                  if (a.code != errc::none) {
                    done(error_of(a));
                    return;
                  }
                  auto state = state_of(a);
                  done(run(arguments, state, context_of(host)));
                });
}

void run_command(redis_call call) {
  const auto& arguments = call.arguments;
  if (const auto* command = find(arguments.front())) {
    if (has_arity(command->arity, arguments.size()))
      command->run(call);
    else
      call.done(core::wrong_arity(command->name));
    return;
  }
  const auto* command = core::find_value_command(arguments.front());
  if (command == nullptr)
    call.done(unknown(arguments));
  else if (!has_arity(command->arity, arguments.size()))
    call.done(core::wrong_arity(command->name));
  else if (!command->writes) {
    auto key = arguments[1];
    read(std::move(call), std::move(key), core::execute);
  } else if (core::is_blind(arguments))
    replace(std::move(call));
  else {
    auto key = arguments[1];
    update(std::move(call), std::move(key));
  }
}

void update(redis_call call, std::string key) {
  auto op = operation(call, client_verb::put, std::move(key));
  op.emplace<client_mutate>().command = core::encode(call.arguments);
  send_update(call.host, std::move(op), std::move(call.done));
}

void update_atomically(redis_host& host, client_op request,
                       std::vector<std::vector<std::string>> steps,
                       std::optional<uint64_t> expected_version,
                       reply_to done) {
  request.emplace<client_mutate>().transaction
    = std::make_shared<core::key_transaction>(core::key_transaction{
      std::move(steps), expected_version, host.max_transaction_reply_bytes()});
  send_update(host, std::move(request), std::move(done));
}

std::vector<std::string_view>
keys_of(const std::vector<std::string>& arguments) {
  std::vector<std::string_view> result;
  const auto* command = find(arguments.front());
  if (command == nullptr) {
    if (core::find_value_command(arguments.front()) != nullptr
        && arguments.size() > 1)
      result.emplace_back(arguments[1]);
    return result;
  }
  if (command->first_key == 0)
    return result;
  if (command->first_key < 0) {
    auto first = static_cast<size_t>(-command->first_key);
    auto n = arguments.size() > first
               ? core::to_integer(arguments[first - 1]).value_or(0)
               : 0;
    for (auto i = first; i < arguments.size() && n > 0; ++i, --n)
      result.emplace_back(arguments[i]);
    return result;
  }
  auto last = command->last_key < 0
                ? static_cast<int>(arguments.size()) + command->last_key
                : command->last_key;
  for (auto i = command->first_key;
       i <= last && i < static_cast<int>(arguments.size()); i += command->step)
    result.emplace_back(arguments[static_cast<size_t>(i)]);
  return result;
}

bool changes(const std::vector<std::string>& arguments) {
  if (const auto* command = find(arguments.front()))
    return command->writes;
  const auto* command = core::find_value_command(arguments.front());
  return command != nullptr && command->writes;
}

client_op operation(const redis_call& call, client_verb verb, std::string key) {
  client_op result;
  if (verb == client_verb::put)
    result.emplace<client_put>();
  else if (verb == client_verb::scan)
    result.emplace<client_scan>();
  const auto& name = call.host.databases()[call.client.database];
  result.keyspace = core::keyspace_id(name);
  result.key = std::move(key);
  result.level = call.client.level;
  result.latest_only = true;
  return result;
}

core::reply partly_applied(const core::reply& error) {
  return reply::error("UNKNOWN the command may be partly applied; read its "
                      "keys before you retry ("
                      + error.text + ")");
}

core::reply error_of(const client_answer& a) {
  auto text = a.text.empty() ? std::string{to_string(a.code)} : a.text;
  // NOREPLICAS already means that the write may have happened.
  if (a.maybe_written && a.code != errc::quorum_not_met)
    return reply::error("UNKNOWN " + text);
  switch (a.code) {
    case errc::empty_key:
      return reply::error("ERR no value can have the empty key");
    case errc::key_too_large:
      return reply::error("ERR the key has " + text);
    // What clients of a Redis Cluster ask again for.
    case errc::overloaded:
    case errc::behind:
    case errc::stale_epoch:
    case errc::not_owner:
      return reply::error("TRYAGAIN " + text);
    case errc::unavailable:
    case errc::shutting_down:
    case errc::disk_lost:
      return reply::error("CLUSTERDOWN " + text);
    case errc::quorum_not_met:
      return reply::error("NOREPLICAS " + text);
    case errc::disk_full:
      return reply::error("MISCONF " + text);
    default:
      return reply::error("ERR " + text);
  }
}

} // namespace covey::redis
