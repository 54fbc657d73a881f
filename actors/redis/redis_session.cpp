#include "covey/actors/redis/redis_session.hpp"

#include "covey/actors/redis/blocked_clients.hpp"
#include "covey/actors/redis/command_outcomes.hpp"
#include "covey/actors/redis/leaderless_rules.hpp"
#include "covey/actors/redis/port_access.hpp"
#include "covey/actors/redis/pubsub_commands.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/resp_writer.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::reply;

started_command note_start(const redis_host& host,
                           const connection_state& connection,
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
    commands->push_back({x.spec, database});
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
  : host_(host), state_(std::make_shared<connection_state>(std::move(client))),
    limits_(limits), parser_(limits), on_output_(std::move(on_output)),
    charge_(host.memory().charge()),
    output_(host.pubsub().subscribers().backlog.charge()) {
  state_->opened_us = state_->active_us = host.now_us();
  host.sessions()[state_->client.id] = this;
  ++host.monitor().statistics.connections;
}

redis_session::~redis_session() {
  host_.pubsub().subscriptions().remove_client(state_->client.id);
  host_.sessions().erase(state_->client.id);
}

void redis_session::feed(std::string_view bytes) {
  if (state_->closing)
    return;
  activity_.bytes_in += bytes.size();
  host_.monitor().statistics.bytes_in += bytes.size();
  in_.append(bytes);
  if (in_.size() > host_.memory().blocked_input_limit())
    host_.blocked().unblock(
      state_->client.id,
      reply::error("ERR too many commands wait behind this blocking command; "
                   "read its reply before sending more"));
  pump();
}

bool redis_session::is_full() const {
  // Only reading reveals that a blocked client has disconnected.
  return (held_ || pumping_ || awaits_login())
         && in_.size() > host_.memory().input_limit(output_.size())
         && !host_.blocked().contains(state_->client.id);
}

bool redis_session::next_command() {
  using outcome = core::resp_parser::outcome;
  if (awaits_login())
    return false;
  parser_.restrict_to(is_known() ? limits_ : stranger());
  for (;;) {
    auto rest = in_.view();
    auto counted = parser_.arguments.size();
    auto found = parser_.next(rest);
    in_.consume(in_.size() - rest.size());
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
    refuse(parser_.error);
    if (state_->closing)
      return false;
  }
}

void redis_session::refuse(std::string why) {
  slots_.emplace_back();
  finish(first_slot_ + slots_.size() - 1, reply::error(std::move(why)));
}

void redis_session::pump() {
  if (!state_->closing && (held_ || in_.size() > 0)
      && !std::exchange(pumping_, true))
    host_.slicer().run([weak = weak_from_this()] {
      if (auto self = weak.lock())
        self->start_commands();
    });
  update_charge();
}

void redis_session::start_commands() {
  auto has_time = true;
  while (has_time && !state_->closing && (held_ || next_command())
         && may_start(*held_)) {
    auto xs = std::move(*held_);
    held_.reset();
    start(std::move(xs));
    has_time = host_.slicer().has_time();
  }
  state_->partitions->flush(host_);
  pumping_ = false;
  if (has_time)
    update_charge();
  else
    pump();
  on_output_();
}

void redis_session::update_charge() {
  constexpr size_t watched_key_bytes = 1 << 10;
  charge_.resize(in_.size() + parsed_bytes_ + slot_bytes_
                 + state_->multi.bytes() + output().size()
                 + state_->client.name.size()
                 + state_->watched.size() * watched_key_bytes);
  activity_.in_flight.store(static_cast<uint32_t>(slots_.size()),
                            std::memory_order_relaxed);
}

void redis_session::sent(size_t n) {
  activity_.bytes_out += n;
  host_.monitor().statistics.bytes_out += state_->has_left ? 0 : n;
  output_.consume(n);
  // Commands may have waited for that.
  pump();
}

void redis_session::deliver(core::shared_message_ptr message) {
  if (state_->closing)
    return;
  output_.append(std::move(message));
  on_output_();
}

void redis_session::send_ahead(const reply& x) {
  std::string bytes;
  write_reply(x, state_->client.protocol, bytes);
  output_.append(bytes);
}

void redis_session::kill(std::string_view why) {
  kill_reason_ = why;
  abandon();
  on_output_();
}

void redis_session::close_after_replies() {
  state_->closing = true;
}

void redis_session::client_left() {
  state_->has_left = true;
  output_.clear();
  host_.pubsub().subscriptions().remove_client(state_->client.id);
  host_.blocked().unblock(state_->client.id);
}

void redis_session::abandon() {
  state_->closing = true;
  client_left();
  in_.consume(in_.size());
  // No other client should be disconnected for memory that is about to be
  // released.
  charge_ = {};
}

size_t redis_session::room() const {
  auto limit = is_known() ? host_.memory().reply_limit()
                          : core::client_memory::small_bytes;
  if (output_.size() >= limit || slot_bytes_ >= max_slot_bytes)
    return 0;
  auto n = (limit - output_.size()) / std::max<size_t>(usual_answer_, 1);
  return std::clamp<size_t>(n, 1, most_in_flight);
}

bool redis_session::is_ordered_by_leader(const redis_request& request) const {
  return runs_at_leader(*request.spec, request.arguments)
         && linearizable_keyspace(host_, state_->client.database) != nullptr;
}

bool redis_session::is_pipelined(const redis_request& request) const {
  return update_pipeline::accepts(request) && !is_ordered_by_leader(request)
         && !deletes_locally(host_, state_->client, *request.spec,
                             request.arguments);
}

bool redis_session::is_exclusive(const redis_request& request) const {
  const auto& spec = *request.spec;
  return spec.has(flag::exclusive | flag::blocking | flag::spans_workers)
         || (spec.keys.first != 0 && !runs_at_leader(spec, request.arguments)
             && linearizable_keyspace(host_, state_->client.database)
                  != nullptr);
}

bool redis_session::may_start(const redis_request& request) const {
  if (alone_ || slots_.size() >= room())
    return false;
  const auto& spec = *request.spec;
  if (state_->multi.is_open() && !spec.has(flag::runs_queue))
    return true;
  if (is_exclusive(request))
    return slots_.empty();
  if (spec.has(flag::publishes))
    return may_publish();
  if (spec.has(flag::script) && scripts_in_flight_ >= max_scripts_in_flight)
    return false;
  if (holds_.empty())
    return true;
  for (auto key : request.keys()) {
    auto i = holds_.find(core::hash64(key));
    if (i != holds_.end() && (spec.writes || i->second.writes > 0))
      return i->second.pipelined && is_pipelined(request);
  }
  return true;
}

bool redis_session::may_publish() const {
  // A subscriber must be able to read the writes that precede the message, and
  // a client gets each reply before its own next message.
  return slots_.empty()
         || (publishing_slots_ == slots_.size()
             && slot_bytes_ < core::client_memory::small_bytes
             && !host_.pubsub().subscriptions().contains(state_->client.id));
}

void redis_session::start(redis_request request) {
  auto number = first_slot_ + slots_.size();
  const auto& spec = *request.spec;
  if (auto verb = verb_of(spec))
    ++activity_.requests[static_cast<size_t>(*verb)];
  auto& entry = slots_.emplace_back();
  entry.trace
    = host_.monitor().begin(spec, request.arguments, state_->next_database());
  state_->active_us = entry.trace.started_us;
  state_->last_command = spec.name;
  entry.argument_bytes
    = std::exchange(parsed_bytes_, 0)
      + (spec.has(flag::runs_queue) ? state_->multi.bytes() : 0);
  slot_bytes_ += entry.argument_bytes;
  entry.is_script = spec.has(flag::script);
  scripts_in_flight_ += entry.is_script ? 1 : 0;
  entry.publishes = spec.has(flag::publishes);
  publishing_slots_ += entry.publishes ? 1 : 0;
  auto pipelined = is_pipelined(request);
  if (!state_->multi.is_open() && !is_ordered_by_leader(request)) {
    entry.writes = spec.writes;
    for (auto key : request.keys()) {
      entry.keys.push_back(core::hash64(key));
      auto& held = holds_[entry.keys.back()];
      ++held.all;
      held.pipelined = pipelined;
      held.writes += entry.writes ? 1 : 0;
    }
  }
  if (is_exclusive(request))
    alone_ = number;
  auto started = note_start(host_, *state_, spec);
  entry.trace.is_queued = started.is_queued;
  // A command counts even if its session ends first.
  run(std::move(request), pipelined,
      [&host = host_, weak = weak_from_this(), number,
       started = std::move(started)](const reply& x) {
        auto error = check_reply_size(host, *started.spec, x);
        const auto& result = error ? *error : x;
        count_outcome(host, started, result);
        if (auto self = weak.lock())
          self->finish(number, result);
      });
}

std::optional<reply> redis_session::intercept(const redis_request& request) {
  const auto& client = state_->client;
  auto database = state_->next_database();
  auto error = host_.access().refusal(client, request, database);
  if (!error && request.is_valid())
    error = merge_refusal(host_, database, request);
  if (error) {
    state_->multi.abort();
    return error;
  }
  if (client.protocol == 2 && host_.pubsub().subscriptions().contains(client.id)
      && request.is_valid())
    return reply_to_subscriber(request);
  return std::nullopt;
}

void redis_session::run(redis_request request, bool pipelined, reply_to done) {
  const auto& spec = *request.spec;
  if (auto result = intercept(request)) {
    slots_.back().trace.is_rejected = result->is_error();
    done(std::move(*result));
    return;
  }
  if (!request.is_valid()
      || (spec.needs_linearizable() && !is_ordered_by_leader(request))) {
    // run_command replies with the error.
    slots_.back().trace.is_rejected = true;
    state_->multi.abort();
  } else if (state_->multi.is_open() && !spec.has(flag::no_queue)) {
    auto bytes = argument_bytes(request.arguments);
    state_->queued_database
      = database_after(host_, request, state_->queued_database);
    done(state_->multi.add(std::move(request), bytes, host_.memory(),
                           state_->client.login));
    return;
  } else {
    host_.access().audit(state_->client, request, state_->client.database);
  }
  redis_call call{host_, state_->client, std::move(request.arguments),
                  std::move(done), state_.get()};
  if (pipelined)
    updates_->run(std::move(call));
  else
    run_command(spec, std::move(call));
}

void redis_session::finish(uint64_t number, const reply& x) {
  auto& done = slots_[number - first_slot_];
  host_.monitor().end(std::move(done.trace), state_->client, x);
  write_reply(x, state_->client.protocol, done.bytes);
  slot_bytes_ = slot_bytes_ - done.argument_bytes + done.bytes.size();
  scripts_in_flight_ -= done.is_script ? 1 : 0;
  usual_answer_ = std::max(done.bytes.size(), usual_answer_ / 4 * 3);
  done.ready = true;
  if (done.bytes.front() == '-')
    ++activity_.failed;
  for (auto key : done.keys) {
    auto i = holds_.find(key);
    i->second.writes -= done.writes ? 1 : 0;
    if (--i->second.all == 0)
      holds_.erase(i);
  }
  if (alone_ == number)
    alone_.reset();
  auto had = output_.size();
  while (!slots_.empty() && slots_.front().ready) {
    output_.append(slots_.front().bytes);
    slot_bytes_ -= slots_.front().bytes.size();
    publishing_slots_ -= slots_.front().publishes ? 1 : 0;
    slots_.pop_front();
    ++first_slot_;
  }
  if (output_.size() != had)
    on_output_();
  pump();
}

} // namespace covey::redis
