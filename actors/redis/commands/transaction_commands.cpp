// MULTI, EXEC, DISCARD, WATCH and UNWATCH.

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/commands/partition_commands.hpp"
#include "covey/actors/redis/commands/redis_transaction.hpp"
#include "covey/actors/redis/services/port_access.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace covey::redis {

namespace {

using core::reply;

constexpr size_t most_watched = 10'000;

/// What a watched key takes beyond the session's estimate.
size_t extra_key_bytes(std::string_view key) {
  constexpr size_t max_usual_bytes = 512;
  return key.size() > max_usual_bytes ? key.size() : 0;
}

template <class Map>
size_t extra_key_bytes_in(const Map& keys) {
  size_t result = 0;
  for (const auto& x : keys)
    result += extra_key_bytes(x.first);
  return result;
}

size_t extra_key_bytes_in(const key_versions& x) {
  return extra_key_bytes_in(x.versions) + extra_key_bytes_in(x.tokens);
}

/// The rest of such a transaction would not be atomic, as that keyspace
/// promises.
bool selects_linearizable(redis_host& host, const redis_request& x) {
  if (!x.spec->has(flag::selects))
    return false;
  auto index
    = static_cast<size_t>(core::to_integer(x.arguments[1]).value_or(-1));
  return index < host.databases().size()
         && keyspace_of(host, index).is_linearizable();
}

/// Checks the rights again, because they may have changed since the commands
/// were queued. Returns an error, or logs the administrative commands.
std::optional<reply>
authorize_queue(const redis_call& call, const port_access& access,
                const std::vector<redis_request>& requests) {
  auto database = call.client.database;
  for (const auto& x : requests) {
    if (auto error = access.refusal(call.client, x, database))
      return reply::error("EXECABORT Transaction discarded because of: "
                          + error->text);
    database = database_after(call.host, x, database);
  }
  database = call.client.database;
  for (const auto& x : requests) {
    access.audit(call.client, x, database);
    database = database_after(call.host, x, database);
  }
  return std::nullopt;
}

void multi(redis_call& call) {
  if (call.connection->multi.is_open()) {
    call.done(reply::error("ERR MULTI calls can not be nested"));
    return;
  }
  call.connection->multi.open();
  call.connection->queued_database = call.client.database;
  call.done(reply::ok());
}

void exec(redis_call& call, const port_access& access, command_runner& runner,
          script_calls& scripts, message_publisher& publisher) {
  auto& connection = *call.connection;
  if (!connection.multi.is_open()) {
    call.done(reply::error("ERR EXEC without MULTI"));
    return;
  }
  auto watched = std::exchange(connection.watched, {});
  auto requests = connection.multi.close();
  if (!requests) {
    call.done(reply::error(
      "EXECABORT Transaction discarded because of previous errors."));
    return;
  }
  if (auto error = authorize_queue(call, access, *requests)) {
    call.done(std::move(*error));
    return;
  }
  if (watched.size() > 0 && watched.database != call.client.database) {
    call.done(reply::error("EXECABORT Transaction discarded: after WATCH, the "
                           "selected database must not change"));
    return;
  }
  auto at_leader = call.keyspace().is_linearizable();
  // The keyspace was replaced by one with another policy after WATCH.
  if (at_leader ? !watched.versions.empty() : !watched.tokens.empty()) {
    call.done(reply::null_array());
    return;
  }
  if (at_leader) {
    exec_at_leader(call, {runner, scripts, publisher}, std::move(*requests),
                   watched);
    return;
  }
  if (std::any_of(requests->begin(), requests->end(), [&](const auto& x) {
        return selects_linearizable(call.host, x);
      })) {
    call.done(reply::error("EXECABORT Transaction discarded: SELECT a "
                           "linearizable database before MULTI"));
    return;
  }
  auto transaction = std::make_shared<redis_transaction>(
    call.host, runner, scripts, connection.shared_client(),
    std::move(*requests), std::move(call.done));
  if (watched.versions.empty())
    transaction->run();
  else
    transaction->run_if_same(std::move(watched));
}

void discard(redis_call& call) {
  if (!call.connection->multi.is_open()) {
    call.done(reply::error("ERR DISCARD without MULTI"));
    return;
  }
  call.connection->discard_transaction();
  call.done(reply::ok());
}

void start_watching(redis_call& call) {
  auto keyspace = call.keyspace();
  auto& keys = call.arguments;
  keys.erase(keys.begin());
  if (!keyspace.can_watch(keys))
    return call.done(reply::error(cross_slot_error));
  auto on_versions
    = [connection = call.connection->shared_from_this(),
       &memory = call.host.memory(), done = call.done](key_versions& found) {
        auto& watched = connection->watched;
        watched.database = connection->client.database;
        auto bytes = extra_key_bytes_in(found);
        // A key that is already watched keeps its earlier version.
        watched.versions.merge(found.versions);
        watched.tokens.merge(found.tokens);
        auto added = memory.charge();
        added.resize(bytes - extra_key_bytes_in(found));
        watched.charge.absorb(std::move(added));
        done(reply::ok());
      };
  keyspace.watch(keys, std::move(on_versions), call.done);
}

void watch_keys(redis_call& call) {
  auto& connection = *call.connection;
  if (connection.multi.is_open()) {
    call.done(reply::error("ERR WATCH inside MULTI is not allowed"));
    return;
  }
  auto& watched = connection.watched;
  auto bytes = watched.charge.bytes();
  for (const auto& key : call.arguments)
    bytes += extra_key_bytes(key);
  if (watched.size() + call.arguments.size() - 1 > most_watched
      || bytes > multi_queue::max_bytes)
    call.done(reply::error(
      "ERR too many watched keys: run UNWATCH and watch fewer keys"));
  else if (watched.size() > 0 && watched.database != call.client.database)
    call.done(reply::error("ERR this connection is watching keys in another "
                           "database: run UNWATCH first"));
  else if (!call.host.memory().admits_transaction(bytes))
    call.done(out_of_memory());
  else
    start_watching(call);
}

void unwatch(redis_call& call) {
  // Inside a transaction, EXEC has already cleared the watched keys.
  if (call.connection != nullptr)
    call.connection->watched = {};
  call.done(reply::ok());
}

} // namespace

void add_transaction_commands(command_rows& out) {
  out.insert(out.end(),
             {{"multi", 1, flag::no_queue | flag::keeps_caching, multi},
              {"exec", 1, flag::no_queue | flag::exclusive | flag::runs_queue,
               handle<exec>},
              {"discard", 1, flag::no_queue, discard},
              {"watch", -2, flag::no_queue | flag::exclusive | flag::watches,
               watch_keys, core::all_keys},
              {"unwatch", 1, flag::read, unwatch}});
}

} // namespace covey::redis
