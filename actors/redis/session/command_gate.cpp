#include "covey/actors/redis/session/command_gate.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/session/command_outcomes.hpp"
#include "covey/core/redis/merge_commands.hpp"

namespace covey::redis {

namespace {

using core::reply;

/// The error for a valid request that `database` refuses because it is
/// mergeable.
std::optional<reply> merge_refusal(redis_host& host, size_t database,
                                   const redis_request& request) {
  const auto& spec = *request.spec;
  if (!spec.has(flag::write | flag::watches))
    return std::nullopt;
  const auto* ks = host.view().find_keyspace(host.keyspace_id_of(database));
  if (ks == nullptr || !ks->is_mergeable() || spec.needs_linearizable()
      || can_be_merged(spec, request.arguments) || request.keys().empty())
    return std::nullopt;
  return reply::error(core::cannot_merge_text(spec));
}

/// A RESP2 connection with subscriptions accepts few commands. Returns the
/// reply to a valid request there, or nothing if the command runs as usual.
std::optional<reply> reply_to_subscriber(const redis_request& request) {
  const auto& [arguments, spec] = request;
  if (spec->has(flag::subscribes | flag::while_subscribed))
    return std::nullopt;
  if (spec->name != "ping")
    return reply::error("ERR Can't execute '" + std::string{spec->name}
                        + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / "
                          "QUIT / RESET are allowed in this context");
  if (arguments.size() > 2)
    return std::nullopt;
  return reply::array({reply::bulk("pong"),
                       reply::bulk(arguments.size() == 2 ? arguments[1] : "")});
}

} // namespace

std::optional<reply> command_gate::intercept(connection_state& connection,
                                             const redis_request& request,
                                             bool is_valid, rate_pause& pause) {
  const auto& client = connection.client;
  const auto& spec = *request.spec;
  auto database = connection.next_database();
  auto reject = [&connection](std::optional<reply>& error) {
    connection.multi.abort();
    return std::move(error);
  };
  if (auto error = access_.refusal(client, request, database))
    return reject(error);
  if (is_valid)
    if (auto error = merge_refusal(host_, database, request))
      return reject(error);
  if (client.is_on_cluster_port && is_valid)
    if (auto error = redirects_.redirect(client, request))
      return reject(error);
  // The commands of a transaction count when they are queued.
  if (is_valid && verb_of(spec) && !spec.has(flag::runs_queue))
    if (auto error
        = host_.charge_request(host_.keyspace_id_of(database), &pause))
      return reject(error);
  // Some clients look for other nodes only after a lost connection.
  if (spec.keys.first != 0 && failover_.is_in_minority()
      && !failover_.waits_out_stall(client)
      && !(runner_.may_be_stale(connection, spec)
           && failover_.tolerates_minority(client))
      && failover_.must_leave(database)) {
    connection.closing = true;
    return no_reply();
  }
  if (is_valid && client.protocol == 2 && roles_.is_subscriber(client.id))
    return reply_to_subscriber(request);
  return std::nullopt;
}

} // namespace covey::redis
