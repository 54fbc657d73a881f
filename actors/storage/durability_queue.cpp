#include "covey/actors/storage/durability_queue.hpp"

#include <algorithm>
#include <utility>

namespace covey {

durability_queue::durability_queue(const shard_context& context,
                                   uint64_t on_disk, flush_sender send_flush)
  : context_(context), send_flush_(std::move(send_flush)), flushed_(on_disk) {}

void durability_queue::written(uint64_t sequence, uint64_t key_hash,
                               size_t bytes) {
  last_commit_[key_hash] = sequence;
  writes_.push_back({sequence, key_hash, bytes});
  unflushed_bytes_ += bytes;
}

void durability_queue::request_flush(uint64_t sequence) {
  if (sequence <= requested_)
    return;
  requested_ = sequence;
  flushes_.push_back({sequence, context_.node->wall_us()});
  publish_oldest_flush();
  send_flush_(sequence);
}

void durability_queue::respond(uint64_t key_hash, const shard_request& request,
                               replica_answer&& answer, answer_groups& ready) {
  const auto* commit = last_commit_.find(key_hash);
  if (commit == nullptr)
    ready.add(request.from, std::move(answer));
  else
    responses_.push_back(
      {*commit, request.op.deadline_us, request.from, std::move(answer)});
}

void durability_queue::after_flush(uint64_t sequence,
                                   std::function<void()> callback) {
  if (is_flushed(sequence))
    callback();
  else
    callbacks_.push_back({sequence, std::move(callback)});
}

void durability_queue::flushed(uint64_t sequence, answer_groups& ready) {
  flushed_ = std::max(flushed_, sequence);
  while (!callbacks_.empty() && is_flushed(callbacks_.front().sequence)) {
    callbacks_.front().call();
    callbacks_.pop_front();
  }
  while (!writes_.empty() && writes_.front().sequence <= sequence) {
    auto write = writes_.pop_front();
    const auto* commit = last_commit_.find(write.key_hash);
    if (commit != nullptr && *commit <= sequence)
      last_commit_.erase(write.key_hash);
    unflushed_bytes_ -= write.bytes;
  }
  while (!flushes_.empty() && flushes_.front().sequence <= sequence)
    flushes_.pop_front();
  publish_oldest_flush();
  release_responses(sequence, ready);
}

void durability_queue::release_responses(uint64_t sequence,
                                         answer_groups& ready) {
  auto now_us = responses_.empty() ? 0 : context_.node->wall_us();
  // The queue is not sorted: a read may wait for an older commit than the
  // responses in front of it.
  auto is_released = [sequence](const held_response& x) {
    return x.sequence <= sequence;
  };
  for (auto& held : responses_) {
    if (!is_released(held))
      continue;
    auto is_read = held.answer.kind == answer_kind::record
                   || held.answer.kind == answer_kind::digest;
    if (is_read && held.deadline_us < now_us)
      ready.add(held.to, refusal(held.answer.id, errc::deadline_expired));
    else
      ready.add(held.to, std::move(held.answer));
  }
  responses_.erase(
    std::remove_if(responses_.begin(), responses_.end(), is_released),
    responses_.end());
  // A slow flush must not leave its memory behind.
  if (responses_.empty() && responses_.capacity() > context_.config.max_batch)
    responses_.shrink_to_fit();
}

void durability_queue::publish_oldest_flush() const {
  context_.node->disk.unflushed_since_us[context_.config.shard]
    = oldest_flush_us();
}

} // namespace covey
