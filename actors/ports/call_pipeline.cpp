#include "covey/actors/ports/call_pipeline.hpp"

#include "covey/actors/ports/call_slots.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/leaderless/caspaxos/update_command.hpp"
#include "covey/core/linearizable/operation.hpp"

namespace covey {

namespace {

/// Of the calls in one request, unless a single one is larger.
constexpr size_t max_pipeline_request_bytes = 1 << 20;

/// How many of the lane's calls fit into its next request.
size_t next_batch_size(const call_pipeline::lane& from) {
  const auto& calls = from.calls;
  size_t bytes = 0;
  for (size_t i = 0; i < calls.size(); ++i) {
    for (const auto& argument : calls[i].arguments)
      bytes += argument.size() + 1;
    if (i == 0)
      continue;
    // Two keys may have the same hash.
    if (from.keys.has_leader() ? bytes > max_pipeline_request_bytes
                               : calls[i].arguments[1] != calls[0].arguments[1])
      return i;
  }
  return calls.size();
}

uint64_t layout_of(const core::keyspace* ks) {
  return ks != nullptr ? core::layout_version(*ks) : 0;
}

} // namespace

void call_pipeline::add(const keyspace_scope& scope, const core::keyspace* ks,
                        const key_group& keys, call&& x) {
  x.slot = keys.slot();
  if (ks != nullptr && ks->layout.is_ordered)
    x.key = keys.first();
  if (!held_.empty() || (layout_of(ks) != layout_ && !lanes_.empty()))
    held_.push_back({scope, keys, std::move(x)});
  else
    add_to_lane(scope, ks, keys, std::move(x));
}

void call_pipeline::add_to_lane(const keyspace_scope& scope,
                                const core::keyspace* ks, const key_group& keys,
                                call&& x) {
  layout_ = layout_of(ks);
  uint64_t lane_id = !keys.has_leader() ? core::hash64(keys.first())
                     : ks == nullptr    ? 0
                     : x.key ? core::partition_with_key(*ks, *x.key).id
                             : core::partition_of(*ks, x.slot);
  // A keyspace can be replaced by one with another policy while calls wait.
  lane_id = lane_id << 1 | (keys.has_leader() ? 1 : 0);
  auto*& to = lanes_[lane_id];
  auto is_new = to == nullptr;
  if (is_new) {
    ticket slot;
    to = host_.calls().lanes.add(slot);
    if (to == nullptr) {
      lanes_.erase(lane_id);
      return x.done(host_.memory_error());
    }
    to->owner = shared_from_this();
    to->slot = slot;
    to->id = lane_id;
  }
  // The reply to a lane's last call may change the scope and add another call.
  to->scope = scope;
  to->keys = keys;
  add_to_batch(to->calls, std::move(x));
  // A full disk refuses a key's batch as a whole, so a delete that comes first
  // must not share its request with the writes that it makes room for.
  if (is_new && !keys.has_leader())
    send_next(*to);
  else if (is_new)
    add_to_batch(unsent_, to);
}

void call_pipeline::flush() {
  if (unsent_.empty())
    return;
  auto lanes = std::exchange(unsent_, {});
  for (auto* x : lanes)
    send_next(*x);
  recycle(lanes);
}

client_op call_pipeline::request_for_leader(lane& from) {
  core::operation operation;
  auto& calls = std::get<core::command_list>(operation).commands;
  auto writes = false;
  auto may_be_stale = true;
  for (size_t i = 0; i < from.sent; ++i) {
    writes = writes || from.calls[i].writes;
    may_be_stale = may_be_stale && from.calls[i].may_be_stale;
    add_to_batch(calls, std::move(from.calls[i].arguments));
  }
  auto& buffer = host_.calls().buffer;
  core::append_operation(operation, buffer);
  // The leader may stop early, and the rest must then be sent again.
  for (size_t i = 0; i < from.sent; ++i)
    from.calls[i].arguments = std::move(calls[i]);
  recycle(calls);
  const auto& first = from.calls.front();
  auto op = from.scope.at_leader(first.key ? *first.key : from.keys.first(),
                                 {core::shared_bytes::take(buffer), first.slot},
                                 writes);
  op.may_be_stale = may_be_stale;
  return op;
}

client_op call_pipeline::request_for_key(lane& from) {
  auto batch = std::make_shared<core::key_transaction>();
  batch->max_reply_bytes = host_.max_transaction_reply_bytes();
  batch->is_pipeline = true;
  batch->steps.reserve(from.sent);
  for (size_t i = 0; i < from.sent; ++i)
    batch->steps.push_back(std::move(from.calls[i].arguments));
  host_.count_shared_writes(from.sent - 1);
  return from.scope.mutate(batch->steps.front()[1], {}, batch);
}

void call_pipeline::send_next(lane& from) {
  from.sent = next_batch_size(from);
  COVEY_CHECK(from.sent > 0);
  host_.ask(from.keys.has_leader() ? request_for_leader(from)
                                   : request_for_key(from),
            [this, &from](client_answer& response) {
              on_response(from, response);
            });
}

void call_pipeline::on_response(lane& from, client_answer& response) {
  if (response.values.empty() || !from.keys.has_leader())
    return complete(from, response);
  auto events = take_events(response);
  host_.deliver_events(from.scope.keyspace, std::move(events),
                       [this, &from, response = std::move(response)]() mutable {
                         complete(from, response);
                       });
}

void call_pipeline::complete(lane& from, client_answer& response) {
  auto replies = spare_batch<core::reply>();
  if (response.code == errc::none) {
    core::decode_items(response.reply.view(), replies);
    if (replies.empty())
      if (auto x = core::decode_reply(response.reply); x && x->is_error())
        replies.assign(from.sent, *x);
  }
  // Only a leader may stop early.
  auto min_replies = from.keys.has_leader() ? 1 : from.sent;
  if (response.code == errc::none
      && (replies.size() < min_replies || replies.size() > from.sent)) {
    replies.clear();
    response = error_response(errc::bad_message, malformed_reply_text, true);
  }
  auto count = replies.empty() ? from.sent : replies.size();
  auto maybe_written = response.maybe_written;
  // A reply may start further calls, which join this lane.
  for (size_t i = 0; i < count; ++i) {
    auto x = std::move(from.calls[i]);
    host_.calls().recycle_arguments(x.arguments);
    response.maybe_written = maybe_written && x.writes;
    if (replies.empty()) {
      x.done(host_.error_reply(response.failure()));
      continue;
    }
    if (replies[i].is_error() && from.keys.has_leader())
      replies[i] = host_.translate_error(std::move(replies[i]));
    x.done(std::move(replies[i]));
  }
  recycle(replies);
  from.calls.erase(from.calls.begin(),
                   from.calls.begin() + static_cast<ptrdiff_t>(count));
  if (!from.calls.empty()
      && layout_of(host_.view().find_keyspace(from.scope.keyspace)) == layout_)
    return send_next(from);
  close(from);
}

void call_pipeline::close(lane& from) {
  // The lane may be the last owner of the pipeline.
  auto owner = std::move(from.owner);
  auto later = held_.begin();
  for (auto& x : from.calls)
    held_.insert(later, {from.scope, from.keys, std::move(x)});
  recycle(from.calls);
  lanes_.erase(from.id);
  host_.calls().lanes.remove(ticket{from.slot});
  if (held_.empty() || !lanes_.empty())
    return;
  while (!held_.empty()) {
    auto x = std::move(held_.front());
    held_.pop_front();
    add_to_lane(x.scope, host_.view().find_keyspace(x.scope.keyspace), x.keys,
                std::move(x.body));
  }
  flush();
}

} // namespace covey
