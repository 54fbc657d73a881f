#include "covey/actors/ports/call_pipeline.hpp"

#include "covey/actors/ports/call_replies.hpp"
#include "covey/actors/ports/call_slots.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/leaderless/caspaxos/update_command.hpp"

namespace covey {

namespace {

uint64_t layout_of(const core::keyspace* ks) {
  return ks != nullptr ? core::layout_version(*ks) : 0;
}

bool has_no_replies(const client_answer& x) {
  static const auto empty = core::encode(core::reply::array());
  return x.code == errc::none && x.reply.view() == empty;
}

} // namespace

void call_pipeline::add(pending_call& x, const core::keyspace* ks) {
  if (held_.empty() && may_add(x, ks))
    add_to_lane(x, ks);
  else
    held_.push_back(x);
}

inline uint64_t call_pipeline::target_of(const pending_call& x,
                                         const core::keyspace* ks) const {
  if (x.messages == call_messages::only)
    return last_target_;
  uint64_t target = !x.has_leader   ? core::hash64(x.key)
                    : ks == nullptr ? 0
                    : ks->layout.is_ordered
                      ? core::partition_with_key(*ks, x.key).id
                      : core::partition_of(*ks, x.slot);
  // A keyspace can be replaced by one with another policy while calls wait.
  return target << 1 | (x.has_leader ? 1 : 0);
}

inline bool call_pipeline::needs_one_lane(const pending_call& x,
                                          const core::keyspace* ks) const {
  return has_one_lane_
         || (x.writes() && x.has_leader && ks != nullptr
             && host_.spans_partitions(x.scope, *ks));
}

inline bool call_pipeline::may_add(const pending_call& x,
                                   const core::keyspace* ks) {
  if (lanes_.empty())
    return true;
  if (layout_of(ks) != layout_)
    return false;
  if (needs_one_lane(x, ks))
    return lanes_.size() == 1 && lanes_.find(last_target_) != nullptr;
  return (!publishes_ && x.messages == call_messages::none)
         || (lanes_.size() == 1 && lanes_.find(target_of(x, ks)) != nullptr);
}

void call_pipeline::add_to_lane(pending_call& x, const core::keyspace* ks) {
  if (x.messages == call_messages::only && lanes_.empty())
    return x.finish({});
  layout_ = layout_of(ks);
  publishes_ = publishes_ || x.messages != call_messages::none;
  has_one_lane_ = needs_one_lane(x, ks);
  x.target = target_of(x, ks);
  if (!has_one_lane_ || lanes_.empty())
    last_target_ = x.target;
  auto*& known = lanes_[last_target_];
  if (known != nullptr) {
    known->is_mixed = known->is_mixed || x.target != last_target_;
    return known->calls.push_back(x);
  }
  auto& lane = host_.calls().lanes.take();
  known = &lane;
  lane.owner = shared_from_this();
  lane.target = x.target;
  lane.omits_sources = lane.must_send_sources = lane.has_waited
    = lane.needs_executor = lane.is_mixed = lane.is_transaction = false;
  lane.calls.push_back(x);
  // A full disk refuses a key's batch as a whole, so a delete that comes first
  // must not share its request with the writes that it makes room for.
  if (x.has_leader)
    unsent_.push_back(lane);
  else
    send_to_key(lane);
}

void call_pipeline::send_next(call_lane& from, bool may_share) {
  if (!from.calls.first()->has_leader)
    send_to_key(from);
  else if (auto& calls = host_.calls();
           from.is_mixed || !calls.on_views.read(from))
    calls.to_leaders.add(from, may_share);
}

void call_pipeline::send_to_key(call_lane& from) {
  auto batch = std::make_shared<core::key_transaction>();
  batch->max_reply_bytes = host_.max_transaction_reply_bytes();
  batch->is_pipeline = true;
  auto& steps = batch->steps;
  // Two keys may have the same hash.
  for (auto* x = from.calls.first();
       x != nullptr && (steps.empty() || x->arguments[1] == steps.front()[1]);
       x = x->next)
    steps.push_back(std::move(x->arguments));
  from.sent = steps.size();
  from.next = nullptr;
  host_.count_shared_writes(from.sent - 1);
  host_.ask(from.calls.first()->scope.mutate(steps.front()[1], {}, batch),
            [&host = host_, &from](client_answer& response) {
              complete(host, from, response);
            });
}

void call_pipeline::complete(keyspace_host& host, call_lane& first,
                             client_answer& response) {
  if ((first.omits_sources || first.next != nullptr)
      && has_no_replies(response))
    return repeat(first);
  size_t sent = 0;
  for (const auto* lane = &first; lane != nullptr; lane = lane->next)
    sent += lane->sent;
  call_replies replies{host, response, sent, first.calls.first()->has_leader};
  for (auto* next = &first; next != nullptr;) {
    auto& lane = *std::exchange(next, next->next);
    auto count = std::min(lane.sent, replies.remaining());
    // A reply may start further calls, which join this lane.
    for (auto left = count; left > 0; --left) {
      auto& x = lane.calls.pop_front();
      x.is_followed = left > 1 && x.caller != nullptr
                      && lane.calls.first()->caller == x.caller;
      replies.finish_next(x);
    }
    lane.must_send_sources = count < lane.sent;
    auto& separate = lane.owner->separate_calls;
    separate -= std::min(separate, count);
    // If the leader has stopped early, the calls of other connections must not
    // come first again.
    lane.owner->resume(lane, count == lane.sent);
  }
}

void call_pipeline::repeat(call_lane& first) {
  for (auto* next = &first; next != nullptr;) {
    auto& lane = *std::exchange(next, next->next);
    lane.must_send_sources = lane.needs_executor = true;
    lane.owner->resume(lane, false);
  }
}

void call_pipeline::resume(call_lane& from, bool may_share) {
  // A message that follows no unfinished call needs no leader.
  while (!from.calls.empty()
         && from.calls.first()->messages == call_messages::only)
    from.calls.pop_front().finish({});
  const auto* next = from.calls.first();
  if (next != nullptr
      && layout_of(host_.view().find_keyspace(next->scope.keyspace)) == layout_)
    return send_next(from, may_share);
  close(from);
}

void call_pipeline::close(call_lane& from) {
  // The lane may be the last owner of the pipeline.
  auto owner = std::move(from.owner);
  held_.prepend(from.calls);
  lanes_.erase(from.target);
  host_.calls().lanes.release(from);
  publishes_ = publishes_ && !lanes_.empty();
  has_one_lane_ = false;
  if (held_.empty() || !lanes_.empty())
    return;
  while (const auto* x = held_.first()) {
    const auto* ks = host_.view().find_keyspace(x->scope.keyspace);
    if (!may_add(*x, ks))
      break;
    add_to_lane(held_.pop_front(), ks);
  }
  flush();
}

} // namespace covey
