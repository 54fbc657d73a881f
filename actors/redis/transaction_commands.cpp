// MULTI, EXEC, DISCARD, WATCH and UNWATCH.

#include "covey/actors/redis/connection_state.hpp"

#include <memory>
#include <utility>

namespace covey::redis {

namespace {

using core::reply;

void multi(redis_call& call) {
  if (call.connection->multi.is_open()) {
    call.done(reply::error("ERR MULTI calls can not be nested"));
    return;
  }
  call.connection->multi.open();
  call.done(reply::ok());
}

void exec(redis_call& call) {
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
  auto transaction = std::make_shared<redis_transaction>(
    call.host, connection.shared_client(), std::move(*requests),
    std::move(call.done));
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

void watch_keys(redis_call& call) {
  auto& connection = *call.connection;
  if (connection.multi.is_open()) {
    connection.multi.abort();
    call.done(reply::error("ERR Command not allowed inside a transaction"));
    return;
  }
  watch(call.host, connection.shared_client(), connection.watched,
        {call.arguments.begin() + 1, call.arguments.end()}, call.done);
}

void unwatch(redis_call& call) {
  // Inside a transaction, EXEC has already cleared the watched keys.
  if (call.connection != nullptr)
    call.connection->watched = {};
  call.done(reply::ok());
}

} // namespace

void add_transaction_commands(command_rows& out) {
  out.insert(
    out.end(),
    {{"multi", 1, flag::no_queue, multi},
     {"exec", 1, flag::no_queue | flag::exclusive | flag::runs_queue, exec},
     {"discard", 1, flag::no_queue, discard},
     {"watch", -2, flag::no_queue | flag::exclusive, watch_keys,
      core::all_keys},
     {"unwatch", 1, flag::read, unwatch}});
}

} // namespace covey::redis
