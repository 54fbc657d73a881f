#include "covey/core/linearizable/frame_outbox.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/base/spare_batches.hpp"

namespace covey::core {

namespace {

/// A leader that has sent nothing for this long is gone, or has given up on the
/// replica.
constexpr uint32_t max_idle_transit_ticks = 100;

enum class stream_use : uint8_t { log, batches, responses };

uint32_t stream_of(const partition_id& x, stream_use use) {
  auto hash = hash64({}, hash64({}, x.instance) + x.index);
  return static_cast<uint32_t>(hash << 2) | (static_cast<uint32_t>(use) + 1);
}

size_t bytes_of_entries(const std::vector<raft::entry>& entries) {
  size_t result = 0;
  for (const auto& x : entries)
    result += x.effects.size();
  return result;
}

bool has_no_items(const host_frame& x) {
  return x.messages.empty() && x.batches.empty() && x.responses.empty()
         && x.repairs.empty();
}

/// Every log has index 0, and no refusal of stream 0 rewinds the leader, so
/// this heartbeat is harmless in any order.
group_message passing_heartbeat(const group_message& x,
                                const raft::append_request& append) {
  raft::append_request heartbeat;
  heartbeat.era = append.era;
  heartbeat.round = append.round;
  heartbeat.commit = append.commit;
  return {x.partition,
          {x.body.from, x.body.to, x.body.term, std::move(heartbeat)}};
}

} // namespace

host_frame& frame_outbox::frame_for(member_index to, uint32_t stream) {
  return frames_[{to, stream}];
}

void frame_outbox::add(member_index to, group_message x) {
  const auto* append = std::get_if<raft::append_request>(&x.body.body);
  const auto* step = std::get_if<raft::snapshot_step>(&x.body.body);
  std::pair key{to, x.partition};
  auto i = append != nullptr || step != nullptr ? in_transit_.find(key)
                                                : in_transit_.end();
  if (i != in_transit_.end() && i->second.term != x.body.term)
    in_transit_.erase(std::exchange(i, in_transit_.end()));
  auto bytes = append != nullptr ? bytes_of_entries(append->entries)
               : step != nullptr
                 ? bytes_of_entries(step->entries) + step->page.size()
                 : 0;
  if (bytes > large_item_bytes) {
    i = in_transit_.try_emplace(key, large_message{x.body.to, x.body.term})
          .first;
    i->second.raft_stream = append != nullptr ? append->stream : step->stream;
    i->second.last_index = append != nullptr
                             ? append->previous_index + append->entries.size()
                             : step->to.index;
  }
  uint32_t stream = 0;
  if (i != in_transit_.end()) {
    stream = stream_of(x.partition, stream_use::log);
    i->second.idle_ticks = 0;
    if (append != nullptr && std::exchange(i->second.is_heartbeat_due, false))
      add_to_batch(frame_for(to, 0).messages, passing_heartbeat(x, *append));
  }
  add_to_batch(frame_for(to, stream).messages, std::move(x));
}

void frame_outbox::add(member_index to, batch x) {
  size_t bytes = 0;
  for (const auto& item : x.items)
    bytes += item.operation.size();
  auto stream = bytes > large_item_bytes
                  ? stream_of(x.partition, stream_use::batches)
                  : 0;
  add_to_batch(frame_for(to, stream).batches, std::move(x));
}

void frame_outbox::add(member_index to, batch_response x) {
  auto stream = x.results.size() > large_item_bytes
                  ? stream_of(x.partition, stream_use::responses)
                  : 0;
  add_to_batch(frame_for(to, stream).responses, std::move(x));
}

void frame_outbox::add(member_index to, repair_message x) {
  auto stream = encoded_size(x.body) > large_item_bytes
                  ? stream_of(x.partition, stream_use::responses)
                  : 0;
  frame_for(to, stream).repairs.push_back(std::move(x));
}

void frame_outbox::note_received(member_index from, const group_message& x) {
  auto i = in_transit_.find({from, x.partition});
  if (i == in_transit_.end())
    return;
  const auto& sent = i->second;
  const auto* reply = std::get_if<raft::append_reply>(&x.body.body);
  const auto* refusal = std::get_if<raft::append_refusal>(&x.body.body);
  if (x.body.term > sent.term
      || (x.body.term == sent.term
          && ((reply != nullptr && reply->match >= sent.last_index)
              || (refusal != nullptr && refusal->stream >= sent.raft_stream))))
    in_transit_.erase(i);
}

void frame_outbox::disconnected(member_index peer) {
  auto i = in_transit_.lower_bound({peer, {}});
  while (i != in_transit_.end() && i->first.first == peer)
    i = in_transit_.erase(i);
}

void frame_outbox::drop_messages() {
  in_transit_.clear();
  for (auto& [key, frame] : frames_)
    frame.messages.clear();
}

void frame_outbox::tick(bool is_heartbeat_due) {
  for (auto i = frames_.begin(); i != frames_.end();)
    i = has_no_items(i->second) ? frames_.erase(i) : std::next(i);
  for (auto i = in_transit_.begin(); i != in_transit_.end();) {
    auto& x = i->second;
    x.is_heartbeat_due = x.is_heartbeat_due || is_heartbeat_due;
    i = ++x.idle_ticks > max_idle_transit_ticks ? in_transit_.erase(i)
                                                : std::next(i);
  }
}

std::vector<frame_outbox::transit> frame_outbox::in_transit() const {
  std::vector<transit> result;
  result.reserve(in_transit_.size());
  for (const auto& [key, x] : in_transit_)
    result.push_back({key.first, key.second, x.replica});
  return result;
}

void frame_outbox::take(const frame_header& header,
                        std::vector<outgoing_frame>& out) {
  // A peer's frame without a stream comes first, as its appends are earlier.
  for (auto& [key, frame] : frames_) {
    if (has_no_items(frame))
      continue;
    frame.header = header;
    append_encoded(frame, buffer_);
    add_to_batch(out, {key.first, shared_bytes::take(buffer_), key.second});
    recycle_vectors(frame);
  }
}

} // namespace covey::core
