#include "covey/actors/redis/session/command_order.hpp"

#include "covey/actors/redis/session/spanning_commands.hpp"

namespace covey::redis {

namespace {

/// Each has a copy of its source, and a replica of a leaderless keyspace may
/// run them back to back, each up to its time limit.
constexpr size_t max_scripts_in_flight = 16;
/// A message that travels with writes is stored in the log with their results.
constexpr size_t max_pipelined_message_bytes = 64 << 10;
/// A larger transaction would be alone in its request anyway.
constexpr size_t max_pipelined_block_bytes = 1 << 20;

/// Whether all calls of a connection reach a partition in their order.
bool orders_by_leader(const keyspace_client& keyspace) {
  return keyspace.claim(false, call_access::reads).how
         == key_order::rule::by_leader;
}

/// Whether the connection's open transaction can be one call in the pipeline of
/// its partition, instead of running alone.
bool is_pipelined_block(const client_roles& roles,
                        const connection_state& connection) {
  if (!connection.multi.is_open()
      || connection.multi.bytes() > max_pipelined_block_bytes)
    return false;
  uint64_t needs_to_run_alone = flag::exclusive | flag::spans_workers;
  // A subscriber gets the earlier replies before a message of its own block.
  if (roles.is_subscriber(connection.client.id))
    needs_to_run_alone |= flag::publishes | flag::script;
  auto keys = connection.keyspace.group_keys();
  for (const auto& [key, token] : connection.watched.tokens)
    keys.add(key);
  for (const auto& x : connection.multi.requests()) {
    if (x.spec->has(needs_to_run_alone))
      return false;
    x.spec->for_each_key(x.arguments, [&keys](std::string_view key) {
      keys.add(key);
    });
  }
  return !keys.is_scattered();
}

} // namespace

bool command_order::may_start(const redis_request& request,
                              const reply_queue& replies,
                              command_claim& claim) {
  if (alone_)
    return false;
  const auto& spec = *request.spec;
  auto& keyspace = connection_.keyspace;
  keyspace.select(scope_of(host_, connection_.client));
  if (connection_.multi.is_open() && !spec.has(flag::runs_queue))
    return true;
  if (spec.has(flag::runs_queue) && orders_by_leader(keyspace)
      && is_pipelined_block(roles_, connection_))
    return join_pipeline(claim);
  claim.runs_alone
    = spec.has(flag::exclusive | flag::spans_workers)
      || (spec.has(flag::blocking) && may_block(spec, request.arguments));
  if (claim.runs_alone)
    return replies.empty();
  if (spec.has(flag::publishes))
    return may_publish(request, replies, claim);
  claim.is_script = spec.has(flag::script) && !orders_by_leader(keyspace);
  if (claim.is_script && scripts_ >= max_scripts_in_flight)
    return false;
  if (!request.is_valid())
    return true;
  auto as_call = access_of(host_, keyspace, spec, request.arguments);
  if (!as_call && spec.keys.first == 0)
    return true;
  claim.is_single_key = as_call && is_single_key_call(request);
  // A transaction across partitions is in the lane of none of them.
  if (!claim.is_single_key && spec.keys.last < 0
      && spans_slots(spec, request.arguments, keyspace.group_keys()))
    as_call.reset();
  claim.access = as_call;
  auto needed = keyspace.claim(spec.writes, as_call);
  claim.keys.how = needed.how;
  claim.keys.writes = needed.writes;
  if (claim.is_single_key)
    claim.keys.add(request.arguments[static_cast<size_t>(spec.keys.first)]);
  else
    spec.for_each_key(request.arguments, [&claim](std::string_view key) {
      claim.keys.add(key);
    });
  return keyspace.order().may_start(claim.keys);
}

bool command_order::join_pipeline(command_claim& claim) const {
  claim.joins_pipeline = true;
  claim.keys = {key_order::rule::by_leader};
  return connection_.keyspace.order().may_start(claim.keys);
}

bool command_order::may_publish(const redis_request& request,
                                const reply_queue& replies,
                                command_claim& claim) const {
  if (replies.empty())
    return true;
  // A client gets each reply before its own next message.
  if (roles_.is_subscriber(connection_.client.id))
    return false;
  if (first_publisher_ <= replies.first())
    return replies.bytes() < core::client_memory::small_bytes;
  // A subscriber must be able to read the writes that precede the message.
  return request.is_valid()
         && request.arguments[2].size() <= max_pipelined_message_bytes
         && orders_by_leader(connection_.keyspace) && join_pipeline(claim);
}

void command_order::begin(uint64_t number, const core::command_spec& spec,
                          const command_claim& claim) {
  scripts_ += claim.is_script ? 1 : 0;
  if (!spec.has(flag::publishes) || claim.joins_pipeline)
    first_publisher_ = number + 1;
  if (claim.runs_alone)
    alone_ = number;
  connection_.keyspace.order().begin(claim.keys);
}

void command_order::end(uint64_t number, const command_claim& claim) {
  scripts_ -= claim.is_script ? 1 : 0;
  connection_.keyspace.order().end(claim.keys);
  if (alone_ == number)
    alone_.reset();
}

} // namespace covey::redis
