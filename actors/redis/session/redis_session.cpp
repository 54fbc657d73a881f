#include "covey/actors/redis/session/redis_session.hpp"

#include "covey/actors/redis/base/shared_port_state.hpp"
#include "covey/actors/redis/commands/pubsub_commands.hpp"
#include "covey/actors/redis/services/blocked_clients.hpp"
#include "covey/actors/redis/services/failover_watch.hpp"
#include "covey/actors/redis/services/message_publisher.hpp"
#include "covey/actors/redis/services/port_access.hpp"
#include "covey/actors/redis/session/command_outcomes.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/resp_writer.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::reply;

/// For a client that has not logged in.
constexpr core::resp_parser::limits anonymous_limits{10, 16 << 10, 64 << 10, 0};

std::shared_ptr<const std::vector<counted_command>>
queued_commands(redis_host& host, const connection_state& connection) {
  auto result = std::make_shared<std::vector<counted_command>>();
  result->reserve(connection.multi.size());
  auto database = connection.client.database;
  for (const auto& x : connection.multi.requests()) {
    result->push_back(
      {x.spec, database,
       host.access().audit_line(connection.client, x, database)});
    database = database_after(host, x, database);
  }
  return result;
}

void note_start(redis_host& host, const connection_state& connection,
                const core::command_spec& spec, started_command& out) {
  out.spec = &spec;
  out.database = connection.next_database();
  out.started_us = connection.active_us;
  out.is_queued = connection.multi.is_open() && !spec.has(flag::no_queue);
  out.is_dropped = out.is_rejected = false;
  if (spec.has(flag::runs_queue))
    out.transaction = queued_commands(host, connection);
}

core::request_cost cost_of(const running_command& x, const reply& result,
                           uint64_t now_us) {
  auto duration_us = now_us - x.started.started_us;
  // The time for which a command is blocked is up to other clients.
  if (x.started.spec->has(flag::blocking))
    duration_us = x.execution_ns < core::execution_times::unknown
                    ? std::min(duration_us, x.execution_ns / 1000)
                    : 0;
  return {duration_us, x.execution_ns, result.is_error()};
}

size_t argument_bytes(const std::vector<std::string>& xs) {
  size_t result = 0;
  for (const auto& x : xs)
    result += x.size() + sizeof(std::string);
  return result;
}

} // namespace

redis_session::redis_session(redis_host& host, redis_client client,
                             const core::resp_parser::limits& limits,
                             std::function<void()> on_output)
  : redis_session(host,
                  std::make_shared<connection_state>(host, std::move(client)),
                  limits, std::move(on_output)) {}

redis_session::redis_session(redis_host& host,
                             std::shared_ptr<connection_state> state,
                             const core::resp_parser::limits& limits,
                             std::function<void()> on_output)
  : port_session({host.memory(), host.slicer(),
                  host.pubsub().subscribers().backlog.charge(),
                  std::move(on_output)},
                 state),
    host_(host), state_(std::move(state)), limits_(limits), parser_(limits) {
  state_->opened_us = state_->active_us = host.now_us();
  host.sessions()[state_->client.id] = this;
  ++host.monitor().statistics.connections;
}

redis_session::~redis_session() {
  host_.pubsub().subscriptions().remove_client(state_->client.id);
  host_.pubsub().tracking().stop(state_->client.id);
  host_.monitor().commands.remove(state_->client.id);
  host_.sessions().erase(state_->client.id);
}

void redis_session::on_transfer(size_t received, size_t sent) {
  auto& statistics = host_.monitor().statistics;
  statistics.bytes_in += received;
  if (received > 0)
    scripts_.forget_misses();
  statistics.bytes_out += state_->has_left ? 0 : sent;
  if (received > 0 && input_bytes() > host_.memory().blocked_input_limit())
    host_.blocked().unblock(
      state_->client.id,
      reply::error("ERR too many commands wait behind this blocking command; "
                   "read its reply before sending more"));
}

bool redis_session::must_keep_reading() const {
  // Only reading reveals that a blocked client has disconnected.
  return host_.blocked().contains(state_->client.id);
}

bool redis_session::may_stay_silent() const {
  return host_.pubsub().subscriptions().contains(state_->client.id)
         || host_.monitor().commands.contains(state_->client.id);
}

void redis_session::drain() {
  port_session::drain();
  host_.blocked().unblock(state_->client.id, no_reply());
}

port_session::input_state redis_session::state_of_input() const {
  if (is_holding_)
    return input_state::holds_command;
  return order_.runs_alone() && !is_known() ? input_state::paused
                                            : input_state::awaits_input;
}

size_t redis_session::protocol_bytes() const {
  constexpr size_t watched_key_bytes = 1 << 10;
  return state_->parsed_bytes + state_->multi.bytes()
         + state_->client.name.size()
         + state_->watched.size() * watched_key_bytes;
}

void redis_session::send_ahead(const reply& x) {
  unsent().append_with([&](std::string& out) {
    write_reply(x, state_->client.protocol, out);
  });
}

void redis_session::end_input() {
  port_session::end_input();
  host_.blocked().unblock(state_->client.id);
}

void redis_session::client_left() {
  port_session::client_left();
  host_.pubsub().subscriptions().remove_client(state_->client.id);
  host_.blocked().unblock(state_->client.id);
}

bool redis_session::start_next(core::byte_queue& input, reply_queue& replies) {
  if ((!is_holding_ && !parse(input, replies)) || pause_.is_on())
    return false;
  // A script or block can commit messages that only this node would publish.
  if (held_.spec->has(flag::script | flag::publishes)
      && !host_.pubsub().has_announced_messages()) {
    host_.pubsub().announce_messages(pause_.begin());
    if (pause_.is_on())
      return false;
  }
  auto limit = is_known() ? host_.memory().reply_limit()
                          : core::client_memory::small_bytes;
  command_claim claim;
  if (!replies.has_room(limit) || !order_.may_start(held_, replies, claim)
      || !scripts_.is_ready(*state_, held_))
    return false;
  is_holding_ = false;
  start(claim, replies);
  return true;
}

void redis_session::flush_commands(reply_queue& replies) {
  state_->keyspace.flush();
  // The client may wait for these before it sends EXEC.
  send_early_replies(replies);
}

void redis_session::send_early_replies(reply_queue& replies) {
  if (!early_replies_.empty())
    finish(replies.open(0), no_reply(), {}, std::exchange(early_replies_, {}));
}

bool redis_session::parse(core::byte_queue& input, reply_queue& replies) {
  using outcome = core::resp_parser::outcome;
  if (input.size() == 0 || state_of_input() == input_state::paused)
    return false;
  parser_.restrict_to(is_known() ? limits_ : anonymous_limits);
  for (;;) {
    auto rest = input.view();
    auto found = parser_.next(rest);
    input.consume(input.size() - rest.size());
    state_->parsed_bytes = parser_.memory_bytes();
    if (found == outcome::more)
      return false;
    if (found == outcome::command) {
      held_.swap_line(parser_.arguments);
      return is_holding_ = true;
    }
    auto xs = std::exchange(parser_.arguments, {});
    state_->parsed_bytes = 0;
    state_->multi.abort();
    state_->closing = found == outcome::error;
    if (!xs.empty())
      count_outcome(
        host_, {{redis_request{std::move(xs)}.spec, state_->next_database()}},
        reply::error(parser_.error), 0);
    refuse(parser_.error, replies);
    if (state_->closing)
      return false;
  }
}

void redis_session::refuse(std::string why, reply_queue& replies) {
  host_.monitor().statistics.count_error(why);
  auto number = replies.open(0);
  order_.skip(number);
  finish(number, reply::error(std::move(why)), {},
         std::exchange(early_replies_, {}));
}

void redis_session::start(command_claim& claim, reply_queue& replies) {
  const auto& spec = *held_.spec;
  // A subscriber gets those before a message of its own block.
  if (claim.runs_alone)
    send_early_replies(replies);
  if (auto verb = verb_of(spec))
    ++activity().requests[static_cast<size_t>(*verb)];
  auto bytes = std::exchange(state_->parsed_bytes, 0);
  auto& command = host_.slots().commands.take(host_);
  command.session = weak_from_this();
  command.replies_early
    = state_->multi.is_open() ? !spec.has(flag::no_queue) : &spec == &multi_;
  command.number
    = command.replies_early
        ? replies.end()
        : replies.open(
          bytes + (spec.has(flag::runs_queue) ? state_->multi.bytes() : 0));
  if (!command.replies_early && !early_replies_.empty())
    command.early_replies.swap(early_replies_);
  command.claim = std::move(claim);
  command.is_call = false;
  command.skips_reply = std::exchange(state_->client.skips_next_reply, false);
  state_->active_us = host_.now_us();
  state_->last_command = spec.name;
  order_.begin(command.number, spec, command.claim);
  note_start(host_, *state_, spec, command.started);
  constexpr size_t max_short_command_bytes = 1 << 10;
  is_short_step = bytes <= max_short_command_bytes;
  run(held_, command);
}

std::optional<reply> redis_session::intercept(const redis_request& request,
                                              bool is_valid) {
  const auto& client = state_->client;
  const auto& spec = *request.spec;
  auto database = state_->next_database();
  auto reject = [this](std::optional<reply>& error) {
    state_->multi.abort();
    return std::move(error);
  };
  if (auto error = host_.access().refusal(client, request, database))
    return reject(error);
  if (is_valid)
    if (auto error = merge_refusal(host_, database, request))
      return reject(error);
  if (client.is_on_cluster_port && is_valid)
    if (auto error = host_.failover().redirects.redirect(client, request))
      return reject(error);
  // The commands of a transaction count when they are queued.
  if (is_valid && verb_of(spec) && !spec.has(flag::runs_queue))
    if (auto error
        = host_.charge_request(host_.keyspace_id_of(database), &pause_))
      return reject(error);
  // Some clients look for other nodes only after a lost connection.
  if (spec.keys.first != 0 && host_.failover().is_in_minority()
      && !host_.failover().waits_out_stall(client)
      && !(may_be_stale(host_, *state_, spec)
           && host_.failover().tolerates_minority(client))
      && must_leave(host_, database)) {
    state_->closing = true;
    return no_reply();
  }
  if (is_valid && client.protocol == 2
      && host_.pubsub().subscriptions().contains(client.id))
    return reply_to_subscriber(request);
  return std::nullopt;
}

void redis_session::run(redis_request& request, running_command& command) {
  const auto& spec = *request.spec;
  auto& started = command.started;
  auto is_valid = request.is_valid();
  if (auto result = intercept(request, is_valid)) {
    started.is_rejected = result->is_error();
    started.is_dropped = state_->closing && !started.is_rejected;
    command.arguments.swap(request.arguments);
    return command.end(*result);
  }
  if (host_.shared().monitors.load(std::memory_order_relaxed) > 0)
    host_.monitor().commands.record(state_->client, request, started.database);
  // If so, run_command replies with the error.
  started.is_rejected
    = !is_valid
      || (!command.claim.access && spec.needs_linearizable()
          && !access_of(host_, state_->keyspace, spec, request.arguments));
  auto runs_now = !started.is_rejected && !started.is_queued;
  if (auto& tracking = host_.pubsub().tracking(); runs_now && !tracking.empty())
    tracking.note_command(*state_, request, command.number);
  // No command with a key is administrative.
  if (runs_now && command.claim.is_single_key) {
    command.is_call = true;
    command.access = *command.claim.access;
    return run_single_key_call(host_, *state_, request, command);
  }
  is_short_step = false;
  summarize_command(spec, request.arguments, command.summary);
  if (started.is_rejected) {
    state_->multi.abort();
  } else if (started.is_queued) {
    auto bytes = argument_bytes(request.arguments);
    state_->queued_database
      = database_after(host_, request, state_->queued_database);
    return command.end(state_->multi.add(std::move(request), bytes,
                                         host_.memory(), state_->client.login));
  } else {
    started.audit
      = host_.access().audit(state_->client, request, state_->client.database);
  }
  begin_trace(*state_, request, command);
  request_traces::scope traced{host_.traces(), command.trace->id};
  auto done = [&slots = host_.slots(), id = command.id](const reply& x) {
    if (auto* found = slots.commands.find(id))
      found->end(x);
  };
  run_command(spec, {host_, state_->client, std::move(request.arguments), done,
                     state_.get(), command.claim.joins_pipeline});
}

void redis_session::end_command(running_command& command, const reply& x,
                                std::optional<std::string_view> text,
                                uint64_t now_us) {
  auto number = command.number;
  state_->answered_us = now_us;
  // A queued command counts as a part of its EXEC.
  if (!command.started.is_queued || x.is_error()) {
    auto cost = cost_of(command, x, now_us);
    host_.monitor().end(command, state_->client, x, cost.execution_ns / 1000,
                        now_us);
    accounts_.count(command, state_->client, cost, now_us);
  }
  order_.end(number, command.claim);
  auto is_early = command.replies_early;
  auto is_muted = command.skips_reply || state_->client.wants_no_replies;
  auto earlier = std::move(command.early_replies);
  host_.slots().release(command);
  if (!is_early)
    return is_muted ? finish(number, no_reply(), {}, earlier)
                    : finish(number, x, text, earlier);
  if (x.is_error())
    ++activity().failed;
  if (!is_muted && !is_no_reply(x))
    write_reply(x, state_->client.protocol, early_replies_);
}

void redis_session::finish(uint64_t number, const reply& x,
                           std::optional<std::string_view> text,
                           std::string_view earlier) {
  if (x.is_error())
    ++activity().failed;
  complete(number, [&](std::string& out) {
    if (!earlier.empty())
      out += earlier;
    if (text)
      write_text(x.what, *text, out);
    else if (!is_no_reply(x))
      write_reply(x, state_->client.protocol, out);
  });
  if (auto& tracking = host_.pubsub().tracking(); !tracking.empty())
    tracking.release(state_->client.id);
}

} // namespace covey::redis
