#include "covey/actors/redis/partition_pipeline.hpp"

#include "covey/actors/redis/command_slots.hpp"
#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/actors/redis/scripts.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/changes/partition_placement.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::reply;

/// Of the commands in one request, unless a single one is larger.
constexpr size_t max_pipeline_request_bytes = 1 << 20;

/// An idle connection keeps the memory of this many lanes.
constexpr size_t max_idle_lanes = 2;

size_t line_bytes(const std::vector<std::string>& line) {
  size_t result = 0;
  for (const auto& argument : line)
    result += argument.size() + 1;
  return result;
}

} // namespace

const core::keyspace* linearizable_keyspace(const redis_host& host,
                                            size_t database) {
  const auto* ks = host.view().find_keyspace(host.databases()[database]);
  return ks != nullptr && ks->is_linearizable() ? ks : nullptr;
}

bool runs_at_leader(const core::command_spec& spec,
                    const std::vector<std::string>& arguments) {
  if (!spec.runs_on_rows() || spec.has(flag::exclusive | flag::publishes))
    return false;
  for (size_t i = 3; spec.has(flag::db_option) && i < arguments.size(); ++i)
    if (core::lower(arguments[i]) == "db")
      return false;
  return true;
}

void slot_check::add(std::string_view key) {
  auto slot = has_one_partition_ ? uint16_t{0} : core::slot_of(key, true);
  if (!slot_)
    key_.assign(key);
  crosses_slots_ = crosses_slots_ || slot_.value_or(slot) != slot;
  slot_ = slot;
}

reply slot_check::error() const {
  return crosses_slots_ ? reply::error(
           "CROSSSLOT Keys in request don't hash to the same slot")
                        : reply{};
}

reply prepare_for_leader(const redis_call& call, const core::command_spec& spec,
                         std::vector<std::string>& arguments) {
  if (!spec.has(flag::script))
    return {};
  if (!resolve_script(spec, arguments, call.host.scripts()))
    return reply::error(no_such_script);
  auto may_flush = call.client.rights->has(core::keyspace_right::admin,
                                           call.client.database);
  arguments.front()
    = spec.writes && !may_flush ? eval_without_flush : spec.single_key_form;
  return {};
}

void partition_pipeline::add(redis_call call, const core::keyspace& ks) {
  slot_check keys{ks};
  call.spec->for_each_key(call.arguments, [&keys](std::string_view key) {
    keys.add(key);
  });
  auto error = keys.error();
  // Refused here, so that it does not fail the reads that share its request.
  if (ks.read_only && call.spec->writes)
    error = reply::error("READONLY keyspace " + ks.name + " is read-only");
  if (!error.is_error())
    error = prepare_for_leader(call, *call.spec, call.arguments);
  if (error.is_error()) {
    call.done(std::move(error));
    return;
  }
  auto& to = lane_of(core::partition_of(ks, keys.slot()));
  to.key.assign(keys.key_view());
  if (to.commands.empty()) {
    to.keyspace = core::keyspace_id(ks.name);
    to.slot = keys.slot();
  }
  to.commands.push_back(
    {std::move(call.arguments), std::move(call.done), call.spec->writes});
}

partition_pipeline::lane& partition_pipeline::lane_of(uint32_t partition) {
  lane* unused = nullptr;
  for (const auto& x : lanes_) {
    if (!x->is_in_use)
      unused = x.get();
    else if (x->partition == partition)
      return *x;
  }
  if (unused == nullptr) {
    unused = lanes_.emplace_back(std::make_unique<lane>()).get();
    unused->index = lanes_.size() - 1;
  }
  unused->partition = partition;
  unused->is_in_use = true;
  add_to_batch(unsent_, unused);
  return *unused;
}

void partition_pipeline::flush(redis_host& host) {
  if (unsent_.empty())
    return;
  auto lanes = std::exchange(unsent_, {});
  for (auto* x : lanes)
    send_next(host, *x);
  recycle(lanes);
}

void partition_pipeline::send_next(redis_host& host, lane& from) {
  core::operation operation;
  auto& lines = std::get<core::command_list>(operation).commands;
  auto writes = false;
  size_t bytes = 0;
  for (size_t i = 0; i < from.commands.size(); ++i) {
    auto& x = from.commands[i];
    bytes += line_bytes(x.line);
    if (i > 0 && bytes > max_pipeline_request_bytes)
      break;
    writes = writes || x.writes;
    add_to_batch(lines, std::move(x.line));
  }
  auto& slots = host.slots();
  core::append_operation(operation, slots.buffer);
  auto op = operation_factory{from.keyspace, {}}.at_leader(
    from.key, from.slot, core::shared_bytes::take(slots.buffer), writes);
  // The leader may stop early, and the rest must then be sent again.
  from.sent = lines.size();
  for (size_t i = 0; i < from.sent; ++i)
    from.commands[i].line = std::move(lines[i]);
  recycle(lines);
  ticket id;
  // Each request has a running command, and that table has the same capacity.
  auto* request = slots.partition_requests.add(id);
  COVEY_CHECK(request != nullptr);
  *request = {shared_from_this(), from.index};
  host.ask(std::move(op), [&host, packed = id.pack()](client_answer& response) {
    auto& requests = host.slots().partition_requests;
    auto x = std::move(*requests.find(ticket::unpack(packed)));
    requests.remove(ticket::unpack(packed));
    x.pipeline->on_response(host, *x.pipeline->lanes_[x.lane], response);
  });
}

void partition_pipeline::on_response(redis_host& host, lane& from,
                                     client_answer& response) {
  auto events = take_events(response);
  if (events.empty())
    return complete(host, from, response);
  host.pubsub().dispatch(from.keyspace, std::move(events),
                         [self = shared_from_this(), &host, &from,
                          response = std::move(response)]() mutable {
                           self->complete(host, from, response);
                         });
}

void partition_pipeline::complete(redis_host& host, lane& from,
                                  client_answer& response) {
  auto replies = spare_batch<reply>();
  core::decode_items(response.reply.view(), replies);
  auto maybe_written = response.maybe_written;
  auto count = replies.empty() ? from.sent : replies.size();
  // A reply may start further commands, which join this lane.
  for (size_t i = 0; i < count; ++i) {
    auto x = from.commands.pop_front();
    host.slots().recycle_arguments(x.line);
    response.maybe_written = maybe_written && x.writes;
    x.done(replies.empty() ? error_of(response) : std::move(replies[i]));
  }
  recycle(replies);
  if (!from.commands.empty())
    return send_next(host, from);
  from.is_in_use = false;
  auto is_in_use = [](const auto& x) {
    return x->is_in_use;
  };
  if (lanes_.size() > max_idle_lanes
      && std::none_of(lanes_.begin(), lanes_.end(), is_in_use))
    lanes_.resize(max_idle_lanes);
}

} // namespace covey::redis
