#include "covey/actors/redis/commands/pubsub_commands.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/actors/redis/services/message_publisher.hpp"
#include "covey/actors/redis/services/subscription_surveys.hpp"
#include "covey/core/cluster/ring/key_limits.hpp"
#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/subcommands.hpp"

namespace covey::redis {

namespace {

using core::channel_kind;
using core::reply;

constexpr size_t max_channel_prefix_bytes = 1'024;
constexpr size_t max_wildcard_bytes = 1'024;
constexpr const char* long_channel
  = "ERR the channel or pattern exceeds 11,264 bytes: use a shorter name";
constexpr const char* long_pattern
  = "ERR the pattern exceeds 1,024 bytes from its first wildcard on: use a "
    "shorter pattern";

/// Notifications and lock libraries name a channel after a key.
bool is_long_channel(std::string_view name) {
  return name.size() > core::long_key_bytes + max_channel_prefix_bytes;
}

bool is_long_pattern(const std::string& name) {
  return name.size() - core::fixed_prefix(name).size() > max_wildcard_bytes;
}

std::string_view selected_keyspace(const redis_call& call) {
  return call.host.keyspace_name_of(call.client.database);
}

reply confirm_subscription(const redis_call& call,
                           const core::subscription_table& table,
                           channel_kind kind, reply name) {
  auto count = [&](channel_kind x) {
    return static_cast<int64_t>(table.count_of(call.client.id, x));
  };
  return reply::push({reply::bulk(std::string{call.spec->name}),
                      std::move(name),
                      reply::integer(kind == channel_kind::shard
                                       ? count(kind)
                                       : count(channel_kind::plain)
                                           + count(channel_kind::pattern))});
}

/// Sends one reply for each name, and stops at the first error. The replies
/// wait until PUBLISH counts the changes on the other nodes too.
template <class Change>
void change_subscriptions(redis_call& call, const client_directory& clients,
                          cluster_subscribers& everywhere,
                          const std::vector<std::string>& names,
                          Change change) {
  std::vector<reply> replies;
  for (size_t i = 0; i < names.size() && (i == 0 || !replies.back().is_error());
       ++i)
    replies.push_back(change(names[i]));
  auto confirm = [&clients, state = call.connection->shared_from_this(),
                  replies = std::move(replies), done = std::move(call.done)] {
    auto held = std::exchange(state->held_messages, std::nullopt);
    if (auto* link = clients.find(state->client.id);
        link != nullptr && !state->has_left) {
      for (const auto& x : replies)
        if (!x.is_error())
          link->send_ahead(x);
      for (size_t n = 0; held && n < held->size(); ++n)
        link->deliver((*held)[n]);
    }
    done(replies.back().is_error() ? replies.back() : no_reply());
  };
  // In a pipeline, only the last command waits.
  if (clients.at(call.client.id).buffers().input > 0)
    return confirm();
  call.connection->held_messages.emplace();
  everywhere.announce(std::move(confirm));
}

bool refuses_in_transaction(redis_call& call) {
  if (call.connection == nullptr)
    call.done(reply::error("ERR " + std::string{call.spec->name}
                           + " cannot be part of a transaction; send it "
                             "separately"));
  return call.connection == nullptr;
}

template <channel_kind Kind>
void subscribe(redis_call& call, core::subscription_table& table,
               const client_directory& clients,
               cluster_subscribers& everywhere) {
  if (refuses_in_transaction(call))
    return;
  if (call.connection->has_left)
    return call.done(reply::ok());
  auto& keyspace = call.connection->subscribed_keyspace;
  keyspace
    = !table.contains(call.client.id) || keyspace == selected_keyspace(call)
        ? selected_keyspace(call)
        : core::all_keyspaces;
  change_subscriptions(
    call, clients, everywhere,
    {call.arguments.begin() + 1, call.arguments.end()},
    [&](const std::string& name) {
      if (is_long_channel(name))
        return reply::error(long_channel);
      if (Kind == channel_kind::pattern && is_long_pattern(name))
        return reply::error(long_pattern);
      if (!table.add(call.client.id, Kind, name, call.client.rights->user()))
        return out_of_memory(
          "OOM this connection, user or node has too many "
          "subscriptions or patterns: remove some, or use another node");
      return confirm_subscription(call, table, Kind, reply::bulk(name));
    });
}

template <channel_kind Kind>
void unsubscribe(redis_call& call, core::subscription_table& table,
                 const client_directory& clients,
                 cluster_subscribers& everywhere) {
  if (refuses_in_transaction(call))
    return;
  std::vector<std::string> names{call.arguments.begin() + 1,
                                 call.arguments.end()};
  if (names.empty())
    names = table.names_of(call.client.id, Kind);
  if (names.empty())
    return call.done(confirm_subscription(call, table, Kind, {}));
  change_subscriptions(
    call, clients, everywhere, names, [&](const std::string& name) {
      table.remove(call.client.id, Kind, name);
      return confirm_subscription(call, table, Kind, reply::bulk(name));
    });
}

void publish_now(message_publisher& publisher, publication x, int64_t remote,
                 reply_to done) {
  publisher.publish(std::move(x),
                    [remote, done = std::move(done)](int64_t count) {
                      done(reply::integer(count + remote));
                    });
}

/// The message travels to the leader with the calls before it, and returns with
/// their replies. If it does not return, it is published all the same.
void publish_with_calls(redis_call& call, message_publisher& publisher,
                        publication x, int64_t remote) {
  const auto& keyspace = call.connection->keyspace;
  keyspace.call(
    {redis_commands().procedure_for(*call.spec), std::move(call.arguments),
     call_access::reads, keyspace.group_keys(), false, call_messages::only},
    [&publisher, x = std::move(x), remote,
     done = std::move(call.done)](reply result) mutable {
      if (result.is_error())
        done(std::move(result));
      else if (result.what == reply::kind::nil)
        publish_now(publisher, std::move(x), remote, std::move(done));
      else
        done(reply::integer(remote
                            + publisher.take_deliveries(x.message.channel)));
    });
}

template <bool IsSharded>
void publish(redis_call& call, message_publisher& publisher) {
  auto& xs = call.arguments;
  if (is_long_channel(xs[1]))
    return call.done(reply::error(long_channel));
  auto keyspace = core::keyspace_id(selected_keyspace(call));
  auto remote = remote_receivers(call.host, call.client, *call.spec, xs[1]);
  if (call.joins_pipeline)
    return publish_with_calls(call, publisher,
                              {keyspace, {xs[1], xs[2], IsSharded}}, remote);
  publish_now(publisher,
              {keyspace, {std::move(xs[1]), std::move(xs[2]), IsSharded}},
              remote, std::move(call.done));
}

/// The gateway or the script fills in the number of receivers.
template <bool IsSharded>
reply publish_after_commit(core::database& db, const core::command_line& line) {
  if (is_long_channel(line[1]))
    return reply::error(long_channel);
  db.publish({std::string{line[1]}, std::string{line[2]}, IsSharded});
  return reply::integer(0);
}

void pubsub(redis_call& call) {
  if (core::lower(call.arguments[1]) == "help")
    return call.done(core::list_subcommands(
      {"CHANNELS [pattern]", "NUMPAT", "NUMSUB [channel ...]",
       "SHARDCHANNELS [pattern]", "SHARDNUMSUB [channel ...]"}));
  auto sees_all = call.client.rights->may().has(core::keyspace_right::read,
                                                core::all_keyspaces);
  std::string keyspace{sees_all ? std::string_view{} : selected_keyspace(call)};
  auto asks_peers = !call.client.is_on_cluster_port;
  call.host.workers().call<reply>(
    port_workers::first,
    [line = std::move(call.arguments), keyspace,
     asks_peers](cluster_surveys& peers, reply_to done) {
      survey_subscriptions(peers, line, keyspace, asks_peers, std::move(done));
    },
    std::move(call.done));
}

} // namespace

int64_t remote_receivers(redis_host& host, const redis_client& client,
                         const core::command_spec& spec,
                         std::string_view channel) {
  // In Redis Cluster, all subscribers of a shard channel are on one node.
  auto is_sharded = spec.has(flag::sharded);
  return client.is_on_cluster_port && !is_sharded
           ? 0
           : host.shared().subscribers->count_remote(
             host.keyspace_id_of(client.database), channel, is_sharded);
}

void add_pubsub_commands(command_rows& out) {
  constexpr auto changes = flag::subscribes | flag::exclusive;
  out.insert(
    out.end(),
    {{"subscribe", -2, changes, handle<subscribe<channel_kind::plain>>},
     {"psubscribe", -2, changes, handle<subscribe<channel_kind::pattern>>},
     {"ssubscribe", -2, changes, handle<subscribe<channel_kind::shard>>},
     {"unsubscribe", -1, changes, handle<unsubscribe<channel_kind::plain>>},
     {"punsubscribe", -1, changes, handle<unsubscribe<channel_kind::pattern>>},
     {"sunsubscribe", -1, changes, handle<unsubscribe<channel_kind::shard>>},
     row{"publish", 3, flag::publishes, handle<publish<false>>}.with(
       publish_after_commit<false>),
     row{"spublish", 3, flag::publishes | flag::sharded, handle<publish<true>>}
       .with(publish_after_commit<true>),
     {"pubsub", -2, flag::spans_workers | flag::about_pubsub, pubsub}});
}

} // namespace covey::redis
