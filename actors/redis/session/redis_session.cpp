#include "covey/actors/redis/session/redis_session.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/resp_writer.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::reply;

/// For a client that has not logged in.
constexpr core::resp_parser::limits anonymous_limits{10, 16 << 10, 64 << 10, 0};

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

redis_session::redis_session(const services& worker, redis_client client,
                             const core::resp_parser::limits& limits,
                             std::function<void()> on_output)
  : redis_session(
    worker, std::make_shared<connection_state>(worker.host, std::move(client)),
    limits, std::move(on_output)) {}

redis_session::redis_session(const services& worker,
                             std::shared_ptr<connection_state> state,
                             const core::resp_parser::limits& limits,
                             std::function<void()> on_output)
  : port_session({worker.host.memory(), worker.host.slicer(),
                  worker.clients.backlog.charge(), std::move(on_output)},
                 state),
    worker_(worker), state_(std::move(state)), limits_(limits),
    parser_(limits) {
  state_->opened_us = state_->active_us = host_.now_us();
  worker.clients.add(state_->client.id, link_);
  ++worker.monitor.statistics.connections;
}

redis_session::~redis_session() {
  worker_.roles.reset(state_->client.id);
  worker_.clients.remove(state_->client.id);
}

void redis_session::on_transfer(size_t received, size_t sent) {
  auto& statistics = worker_.monitor.statistics;
  statistics.bytes_in += received;
  if (received > 0)
    scripts_.forget_misses();
  statistics.bytes_out += state_->has_left ? 0 : sent;
  if (received > 0 && input_bytes() > host_.memory().blocked_input_limit())
    worker_.roles.unblock(
      state_->client.id,
      reply::error("ERR too many commands wait behind this blocking command; "
                   "read its reply before sending more"));
}

bool redis_session::must_keep_reading() const {
  // Only reading reveals that a blocked client has disconnected.
  return worker_.roles.is_blocked(state_->client.id);
}

bool redis_session::may_stay_silent() const {
  return worker_.roles.is_subscriber(state_->client.id)
         || worker_.roles.is_monitor(state_->client.id);
}

void redis_session::drain() {
  port_session::drain();
  worker_.roles.unblock(state_->client.id, no_reply());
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

void redis_session::end_input() {
  port_session::end_input();
  worker_.roles.unblock(state_->client.id);
}

void redis_session::client_left() {
  port_session::client_left();
  worker_.roles.unsubscribe(state_->client.id);
  worker_.roles.unblock(state_->client.id);
}

bool redis_session::start_next(core::byte_queue& input, reply_queue& replies) {
  if ((!is_holding_ && !parse(input, replies)) || pause_.is_on())
    return false;
  // A script or block can commit messages that only this node would publish.
  if (held_.spec->has(flag::script | flag::publishes)
      && !worker_.publisher.has_announced_messages()) {
    worker_.publisher.announce_messages(pause_.begin());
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
      held_.swap_line(worker_.commands, parser_.arguments);
      return is_holding_ = true;
    }
    auto xs = std::exchange(parser_.arguments, {});
    state_->parsed_bytes = 0;
    state_->multi.abort();
    state_->closing = found == outcome::error;
    if (!xs.empty())
      worker_.outcomes.count(
        {{redis_request{worker_.commands, std::move(xs)}.spec,
          state_->next_database()}},
        reply::error(parser_.error), 0);
    refuse(parser_.error, replies);
    if (state_->closing)
      return false;
  }
}

void redis_session::refuse(std::string why, reply_queue& replies) {
  worker_.monitor.statistics.count_error(why);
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
  auto& command = worker_.slots.take();
  command.caller = command.owner = this;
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
  worker_.observers.note_start(*state_, spec, command.started);
  constexpr size_t max_short_command_bytes = 1 << 10;
  is_short_step = bytes <= max_short_command_bytes;
  run(held_, command);
}

void redis_session::run(redis_request& request, running_command& command) {
  const auto& spec = *request.spec;
  auto& started = command.started;
  auto is_valid = request.is_valid();
  if (auto result
      = worker_.gate.intercept(*state_, request, is_valid, pause_)) {
    started.is_rejected = result->is_error();
    started.is_dropped = state_->closing && !started.is_rejected;
    command.arguments.swap(request.arguments);
    return command.end(*result);
  }
  // If so, the runner replies with the error.
  started.is_rejected
    = !is_valid
      || (!command.claim.access && spec.needs_linearizable()
          && !access_of(host_, state_->keyspace, spec, request.arguments));
  worker_.observers.note_admission(*state_, request, started, command.number);
  // No command with a key is administrative.
  if (!started.is_rejected && !started.is_queued
      && command.claim.is_single_key) {
    command.is_call = true;
    command.access = *command.claim.access;
    return worker_.runner.run_single_key_call(*state_, request, command);
  }
  run_in_port(request, command);
}

void redis_session::run_in_port(redis_request& request,
                                running_command& command) {
  const auto& spec = *request.spec;
  auto& started = command.started;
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
    worker_.observers.audit(state_->client, request, started);
  }
  begin_trace(*state_, request, command);
  request_traces::scope traced{host_.traces(), command.trace->id};
  auto done = [&slots = worker_.slots, id = command.id](const reply& x) {
    if (auto* found = slots.find(id))
      found->end(x);
  };
  auto done_with_items = [&slots = worker_.slots, id = command.id](
                           size_t count, std::string_view encoded) {
    if (auto* found = slots.find(id))
      found->finish_with_items(count, encoded);
  };
  worker_.runner.run(spec, {host_, state_->client, std::move(request.arguments),
                            done, state_.get(), command.claim.joins_pipeline,
                            &spec, done_with_items});
}

void redis_session::end_command(running_command& command, const reply& x,
                                reply_bytes body, uint64_t now_us) {
  auto number = command.number;
  state_->answered_us = now_us;
  // A queued command counts as a part of its EXEC.
  if (!command.started.is_queued || x.is_error()) {
    auto cost = cost_of(command, x, now_us);
    const auto& started = command.started;
    worker_.monitor.end({*started.spec, started.database, started.is_rejected,
                         command.arguments, command.summary,
                         cost.execution_ns / 1000},
                        state_->client, x, now_us);
    accounts_.count(command, state_->client, cost, now_us);
  }
  order_.end(number, command.claim);
  auto is_early = command.replies_early;
  auto is_muted = command.skips_reply || state_->client.wants_no_replies;
  std::optional<std::string> earlier;
  if (!command.early_replies.empty())
    earlier = std::move(command.early_replies);
  auto is_followed = command.is_followed;
  worker_.slots.release(command);
  auto before = earlier ? std::string_view{*earlier} : std::string_view{};
  if (!is_early)
    return is_muted ? finish(number, no_reply(), {}, before, is_followed)
                    : finish(number, x, body, before, is_followed);
  if (x.is_error())
    ++activity().failed;
  if (!is_muted && !is_no_reply(x))
    write_reply(x, state_->client.protocol, early_replies_);
}

void redis_session::finish(uint64_t number, const reply& x, reply_bytes body,
                           std::string_view earlier, bool is_followed) {
  if (x.is_error())
    ++activity().failed;
  auto write = [&](std::string& out) {
    if (!earlier.empty())
      out += earlier;
    if (body.what == reply_bytes::form::text)
      write_text(x.what, body.bytes, out);
    else if (body.what == reply_bytes::form::encoded)
      core::write_encoded(body.bytes, state_->client.protocol, out);
    else if (!is_no_reply(x))
      write_reply(x, state_->client.protocol, out);
  };
  complete(number, write, is_followed);
  worker_.roles.note_reply(state_->client.id);
}

} // namespace covey::redis
