#include "covey/actors/redis/redis_session.hpp"

#include "covey/actors/ports/call_slots.hpp"
#include "covey/actors/redis/blocked_clients.hpp"
#include "covey/actors/redis/command_outcomes.hpp"
#include "covey/actors/redis/failover_watch.hpp"
#include "covey/actors/redis/port_access.hpp"
#include "covey/actors/redis/pubsub_commands.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/actors/redis/shared_port_state.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/resp_writer.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::reply;

/// For a client that has not logged in.
constexpr core::resp_parser::limits anonymous_limits{10, 16 << 10, 64 << 10, 0};

started_command note_start(redis_host& host, const connection_state& connection,
                           const core::command_spec& spec) {
  const auto& multi = connection.multi;
  started_command result{{&spec, connection.next_database()},
                         connection.active_us,
                         multi.is_open() && !spec.has(flag::no_queue)};
  if (!spec.has(flag::runs_queue))
    return result;
  auto commands = std::make_shared<std::vector<counted_command>>();
  commands->reserve(multi.size());
  auto database = connection.client.database;
  for (const auto& x : multi.requests()) {
    commands->push_back(
      {x.spec, database,
       host.access().audit_line(connection.client, x, database)});
    database = database_after(host, x, database);
  }
  result.transaction = std::move(commands);
  return result;
}

/// The error that replaces a reply that is too large. Only a read can fail at
/// this point. The reply of a write is limited while that can still be undone.
std::optional<reply> check_reply_size(const redis_host& host,
                                      const core::command_spec& spec,
                                      const reply& x) {
  if (spec.writes || spec.has(flag::runs_queue))
    return std::nullopt;
  auto size = min_reply_bytes(x);
  if (size <= host.most_answer_bytes())
    return std::nullopt;
  return reply::error("ERR the reply is too large ("
                      + std::to_string(size >> 20)
                      + " MB): request less data at a time");
}

/// The memory of the arguments from `first` on.
size_t argument_bytes(const std::vector<std::string>& xs, size_t first = 0) {
  size_t result = 0;
  for (auto i = first; i < xs.size(); ++i)
    result += xs[i].size() + sizeof(std::string);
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
  if (held_)
    return input_state::holds_command;
  return order_.runs_alone() && !is_known() ? input_state::paused
                                            : input_state::awaits_input;
}

size_t redis_session::protocol_bytes() const {
  constexpr size_t watched_key_bytes = 1 << 10;
  return parsed_bytes_ + state_->multi.bytes() + state_->client.name.size()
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
  if ((!held_ && !parse(input, replies)) || pause_.is_on())
    return false;
  auto limit = is_known() ? host_.memory().reply_limit()
                          : core::client_memory::small_bytes;
  command_claim claim;
  if (!replies.has_room(limit) || !order_.may_start(*held_, replies, claim))
    return false;
  auto request = std::move(*held_);
  held_.reset();
  start(request, claim, replies);
  return true;
}

void redis_session::flush_commands() {
  state_->keyspace.flush();
}

bool redis_session::parse(core::byte_queue& input, reply_queue& replies) {
  using outcome = core::resp_parser::outcome;
  if (state_of_input() == input_state::paused)
    return false;
  parser_.restrict_to(is_known() ? limits_ : anonymous_limits);
  for (;;) {
    if (auto& spare = host_.calls().spare_arguments;
        !spare.empty() && input.size() > 0 && parser_.needs_memory()) {
      parser_.reuse(std::move(spare.back()));
      spare.pop_back();
    }
    auto rest = input.view();
    auto counted = parser_.arguments.size();
    auto found = parser_.next(rest);
    input.consume(input.size() - rest.size());
    parsed_bytes_ += argument_bytes(parser_.arguments, counted);
    if (found == outcome::more)
      return false;
    auto xs = std::exchange(parser_.arguments, {});
    if (found == outcome::command) {
      held_.emplace(std::move(xs));
      return true;
    }
    parsed_bytes_ = 0;
    state_->multi.abort();
    state_->closing = found == outcome::error;
    if (!xs.empty())
      count_outcome(
        host_,
        {{redis_request{std::move(xs)}.spec, state_->next_database()},
         host_.now_us()},
        reply::error(parser_.error));
    refuse(parser_.error, replies);
    if (state_->closing)
      return false;
  }
}

void redis_session::refuse(std::string why, reply_queue& replies) {
  host_.monitor().statistics.count_error(why);
  auto number = replies.open(0);
  order_.skip(number);
  finish(number, reply::error(std::move(why)));
}

void redis_session::start(redis_request& request, command_claim& claim,
                          reply_queue& replies) {
  ticket id;
  auto* command = host_.slots().commands.add(id);
  if (command == nullptr) {
    parsed_bytes_ = 0;
    state_->multi.abort();
    return refuse(client_memory_full, replies);
  }
  const auto& spec = *request.spec;
  if (auto verb = verb_of(spec))
    ++activity().requests[static_cast<size_t>(*verb)];
  command->session = weak_from_this();
  command->number
    = replies.open(std::exchange(parsed_bytes_, 0)
                   + (spec.has(flag::runs_queue) ? state_->multi.bytes() : 0));
  host_.monitor().begin(command->trace, request, state_->next_database());
  state_->active_us = command->trace.started_us;
  state_->last_command = spec.name;
  command->claim = std::move(claim);
  order_.begin(command->number, spec, command->claim);
  command->started = note_start(host_, *state_, spec);
  command->trace.is_queued = command->started.is_queued;
  run(request, *command, [&host = host_, packed = id.pack()](const reply& x) {
    finish_command(host, ticket::unpack(packed), x);
  });
}

void redis_session::finish_command(redis_host& host, const ticket& id,
                                   const reply& x) {
  auto& commands = host.slots().commands;
  const auto* command = commands.find(id);
  if (command == nullptr)
    return;
  auto error = check_reply_size(host, *command->started.spec, x);
  const auto& result = error ? *error : x;
  count_outcome(host, command->started, result);
  auto session
    = std::static_pointer_cast<redis_session>(command->session.lock());
  auto number = command->number;
  if (session) {
    host.monitor().end(command->trace, session->state_->client, result);
    session->order_.end(number, command->claim);
  }
  commands.remove(id);
  if (session)
    session->finish(number, result);
}

std::optional<reply> redis_session::intercept(const redis_request& request) {
  const auto& client = state_->client;
  auto database = state_->next_database();
  auto error = host_.access().refusal(client, request, database);
  if (!error && request.is_valid())
    error = merge_refusal(host_, database, request);
  // The commands of a transaction count when they are queued.
  if (!error && request.is_valid() && verb_of(*request.spec)
      && !request.spec->has(flag::runs_queue))
    error = host_.charge_request(core::keyspace_id(host_.databases()[database]),
                                 &pause_);
  if (error) {
    state_->multi.abort();
    return error;
  }
  // Some clients look for other nodes only after a lost connection.
  if (request.spec->keys.first != 0 && host_.failover().is_in_minority()
      && !(may_be_stale(host_, *state_, *request.spec)
           && host_.failover().tolerates_minority(client))
      && must_leave(host_, database)) {
    state_->closing = true;
    return no_reply();
  }
  if (client.protocol == 2 && host_.pubsub().subscriptions().contains(client.id)
      && request.is_valid())
    return reply_to_subscriber(request);
  return std::nullopt;
}

void redis_session::run(redis_request& request,
                        command_slots::running_command& command,
                        reply_to done) {
  auto& trace = command.trace;
  const auto& spec = *request.spec;
  if (auto result = intercept(request)) {
    trace.is_rejected = result->is_error();
    command.started.is_dropped = state_->closing && !trace.is_rejected;
    done(std::move(*result));
    return;
  }
  if (host_.shared().monitors.load(std::memory_order_relaxed) > 0)
    host_.monitor().commands.record(state_->client, request,
                                    state_->next_database());
  if (!request.is_valid()
      || (spec.needs_linearizable()
          && !access_of(host_, state_->keyspace, spec, request.arguments))) {
    // run_command replies with the error.
    trace.is_rejected = true;
    state_->multi.abort();
  } else if (state_->multi.is_open() && !spec.has(flag::no_queue)) {
    auto bytes = argument_bytes(request.arguments);
    state_->queued_database
      = database_after(host_, request, state_->queued_database);
    done(state_->multi.add(std::move(request), bytes, host_.memory(),
                           state_->client.login));
    return;
  } else {
    if (auto line = host_.access().audit(state_->client, request,
                                         state_->client.database);
        !line.empty())
      command.started.audit = std::move(line);
    if (auto& tracking = host_.pubsub().tracking(); !tracking.empty())
      tracking.note_command(*state_, request, command.number);
  }
  run_command(spec, {host_, state_->client, std::move(request.arguments),
                     std::move(done), state_.get()});
}

void redis_session::finish(uint64_t number, const reply& x) {
  if (x.is_error())
    ++activity().failed;
  complete(number, [&](std::string& out) {
    if (x.what != reply::kind::nil || x.number != no_reply().number)
      write_reply(x, state_->client.protocol, out);
  });
  if (auto& tracking = host_.pubsub().tracking(); !tracking.empty())
    tracking.release(state_->client.id);
}

} // namespace covey::redis
