#include "covey/actors/redis/partition_commands.hpp"

#include "covey/actors/redis/key_batch.hpp"
#include "covey/actors/redis/pubsub_commands.hpp"
#include "covey/core/changes/partition_placement.hpp"

#include <deque>

namespace covey::redis {

namespace {

using core::reply;

/// Of the replies that the gateway provides, and of the copy of its script that
/// each EVALSHA holds.
constexpr size_t max_bytes_at_gateway = 32 << 20;
constexpr const char* too_large_at_gateway
  = "its scripts are too large, or its replies; split the transaction";

reply discarded(const std::string& why) {
  return reply::error("EXECABORT Transaction discarded: " + why);
}

bool goes_to_leader(const redis_request& x, const core::keyspace& ks) {
  return runs_at_leader(*x.spec, x.arguments) || x.spec->has(flag::publishes)
         || (x.spec->runs_on_rows() && x.spec->keys.first == 0
             && ks.partitions == 1);
}

/// Returns an error, or nil if the transaction can be atomic.
reply check_transaction(const std::vector<redis_request>& requests,
                        const core::keyspace& ks, slot_check& keys) {
  for (const auto& x : requests) {
    if (goes_to_leader(x, ks)) {
      for (auto key : x.keys())
        keys.add(key);
    } else if (x.spec->has(flag::exclusive) || x.spec->keys.first != 0) {
      return discarded(std::string{x.spec->name}
                       + " cannot be part of a transaction on a linearizable "
                         "keyspace; send it separately");
    }
  }
  return keys.error();
}

/// An EXEC that is ready for the leader, except for the replies that other
/// workers contribute to.
struct prepared_exec {
  client_op op;
  std::shared_ptr<redis_client> client;
  /// Nil where the leader provides the reply.
  std::vector<reply> replies;
  /// The size of `replies` and of the scripts.
  size_t bytes = 0;
  /// The positions of the commands in `op`.
  std::vector<size_t> sent;
  /// With their positions. Of a PUBLISH, only the receivers are counted.
  std::deque<std::pair<size_t, redis_request>> deferred;
  /// The next deferred command starts when both its predecessor has replied and
  /// the call that started it has returned.
  int awaited = 0;
  reply_to done;
};

void send_exec(redis_host& host, const std::shared_ptr<prepared_exec>& exec) {
  send_update(host, std::move(exec->op), [exec](reply x) {
    if (x.what != reply::kind::array)
      return exec->done(x.is_error() ? std::move(x) : reply::null_array());
    for (size_t i = 0; i < exec->sent.size(); ++i)
      if (auto& to = exec->replies[exec->sent[i]]; to.what == reply::kind::nil)
        to = std::move(x.items.at(i));
    exec->done(reply::array(std::move(exec->replies)));
  });
}

/// Stores a reply that the leader does not provide.
void keep_reply(prepared_exec& exec, size_t position, reply x) {
  exec.bytes += core::approximate_size(x);
  exec.replies[position] = std::move(x);
}

/// Runs in time slices, because matching patterns can be slow.
void run_deferred(redis_host& host,
                  const std::shared_ptr<prepared_exec>& exec) {
  while (!exec->deferred.empty() && exec->bytes <= max_bytes_at_gateway) {
    if (!host.slicer().has_time())
      return host.slicer().run([&host, exec] {
        run_deferred(host, exec);
      });
    auto [position, request] = std::move(exec->deferred.front());
    exec->deferred.pop_front();
    exec->awaited = 2;
    auto keep = [&host, exec, i = position](reply x) {
      keep_reply(*exec, i, std::move(x));
      if (--exec->awaited == 0)
        run_deferred(host, exec);
    };
    auto& [arguments, spec] = request;
    if (spec->has(flag::publishes))
      count_receivers(host, exec->op.keyspace,
                      {arguments[1], {}, spec->name == "spublish"}, keep);
    else
      run_command(*spec, {host, *exec->client, std::move(arguments), keep});
    if (--exec->awaited > 0)
      return;
  }
  if (exec->bytes > max_bytes_at_gateway)
    return exec->done(discarded(too_large_at_gateway));
  send_exec(host, exec);
}

} // namespace

void watch_at_leader(redis_call& call, const core::keyspace& ks) {
  core::command_list request{core::command_mode::watch, {}, {}};
  slot_check keys{ks};
  for (size_t i = 1; i < call.arguments.size(); ++i) {
    keys.add(call.arguments[i]);
    request.watched.push_back({call.arguments[i], {}});
  }
  if (auto error = keys.error(); error.is_error()) {
    call.done(std::move(error));
    return;
  }
  send_update(
    call.host,
    call.operations().at_leader(keys.key(), keys.slot(), request, false),
    [connection = call.connection->shared_from_this(),
     names = std::move(call.arguments), done = std::move(call.done)](reply x) {
      connection->watched.database = connection->client.database;
      // A key that is already watched keeps its earlier token.
      for (size_t i = 0; i < x.items.size(); ++i)
        connection->watched.tokens.emplace(names[i + 1], x.items[i].text);
      done(x.is_error() ? std::move(x) : reply::ok());
    });
}

void exec_at_leader(redis_call& call, const core::keyspace& ks,
                    std::vector<redis_request> requests,
                    const watched_keys& watched) {
  core::operation operation;
  auto& list = std::get<core::command_list>(operation);
  list.mode = core::command_mode::atomic;
  slot_check keys{ks};
  for (const auto& [key, token] : watched.tokens) {
    keys.add(key);
    list.watched.push_back({key, token});
  }
  if (auto error = check_transaction(requests, ks, keys); error.is_error()) {
    call.done(std::move(error));
    return;
  }
  auto exec = std::make_shared<prepared_exec>();
  auto& replies = exec->replies;
  replies.resize(requests.size());
  auto writes = false;
  auto& bytes = exec->bytes;
  for (size_t i = 0; i < requests.size() && bytes <= max_bytes_at_gateway;
       ++i) {
    auto& [arguments, spec] = requests[i];
    if (spec->has(flag::spans_workers)) {
      exec->deferred.emplace_back(i, std::move(requests[i]));
      continue;
    }
    // These commands touch no data, and reply at once.
    if (!goes_to_leader(requests[i], ks)) {
      run_command(*spec, {call.host, call.client, std::move(arguments),
                          [&exec, i](reply x) {
                            keep_reply(*exec, i, std::move(x));
                          }});
      continue;
    }
    if (spec->has(flag::publishes))
      exec->deferred.emplace_back(i, std::vector{arguments[0], arguments[1]});
    replies[i] = prepare_for_leader(call, *spec, arguments);
    if (replies[i].is_error())
      continue;
    bytes += spec->has(flag::script) ? arguments[1].size() : 0;
    writes = writes || spec->writes;
    exec->sent.push_back(i);
    list.commands.push_back(std::move(arguments));
  }
  if (bytes > max_bytes_at_gateway)
    return call.done(discarded(too_large_at_gateway));
  exec->op
    = call.operations().at_leader(keys.key(), keys.slot(), operation, writes);
  exec->done = std::move(call.done);
  exec->client = call.connection->shared_client();
  run_deferred(call.host, exec);
}

void run_on_all_partitions(redis_host& host, const core::keyspace& ks,
                           const redis_request& request, reply_to done) {
  auto result = std::make_shared<reply>(reply::integer(0));
  key_batch batch;
  batch.size = ks.partitions;
  batch.request = [ks, request](size_t i) {
    auto slot = core::first_slot_of_partition(ks, static_cast<uint32_t>(i));
    return operation_factory{core::keyspace_id(ks.name), {}}.at_leader(
      {}, static_cast<uint16_t>(slot),
      core::command_list{core::command_mode::atomic, {}, {request.arguments}},
      request.spec->writes);
  };
  batch.consume = [result](size_t, client_answer& a) {
    auto replies = core::decode_reply(a.reply.view()).value_or(reply{});
    for (auto& x : replies.items) {
      x.number += result->number;
      *result = std::move(x);
    }
    return size_t{0};
  };
  batch.on_success = [result, done] {
    done(std::move(*result));
  };
  batch.on_error = std::move(done);
  run_batch(host, std::move(batch));
}

} // namespace covey::redis
