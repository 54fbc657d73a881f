#include "covey/actors/storage/durability_queue.hpp"

#include <algorithm>
#include <utility>

namespace covey {

durability_queue::durability_queue(const shard_context& context,
                                   uint64_t on_disk, flush_sender send_flush)
  : context_(context), send_flush_(std::move(send_flush)), flushed_(on_disk) {}

durability_queue::unflushed_write&
durability_queue::add_write(uint64_t sequence, uint64_t key_hash,
                            size_t bytes) {
  if (writes_.size() - indexed_ >= max_unindexed)
    index_writes();
  unflushed_bytes_ += bytes;
  auto& result = writes_.emplace_back();
  result.sequence = sequence;
  result.key_hash = key_hash;
  result.bytes = bytes;
  return result;
}

[[gnu::flatten]] void durability_queue::acknowledge(uint64_t sequence,
                                                    const located_op& at,
                                                    size_t bytes,
                                                    bool contested) {
  auto& write = add_write(sequence, at.key.hash, bytes);
  write.to = at.from;
  write.id = at.op.id;
  write.contested = contested;
}

void durability_queue::index_writes() {
  for (; indexed_ < writes_.size(); ++indexed_)
    last_commit_[writes_[indexed_].key_hash] = writes_[indexed_].sequence;
}

void durability_queue::request_flush(uint64_t sequence) {
  if (sequence <= requested_)
    return;
  requested_ = sequence;
  flushes_.push_back({sequence, context_.node->wall_us()});
  publish_oldest_flush();
  send_flush_(sequence);
}

replica_answer& durability_queue::respond(const located_op& at,
                                          answer_groups& ready) {
  if (indexed_ < writes_.size())
    index_writes();
  const auto* commit = last_commit_.find(at.key.hash);
  if (commit == nullptr)
    return ready.emplace(at.from);
  responses_.push_back({*commit, at.op.deadline_us, at.from, {}});
  return responses_.back().answer;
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
  release_writes(sequence, ready);
  while (!flushes_.empty() && flushes_.front().sequence <= sequence)
    flushes_.pop_front();
  publish_oldest_flush();
  release_responses(sequence, ready);
}

void durability_queue::release_writes(uint64_t sequence, answer_groups& ready) {
  while (!writes_.empty() && writes_.front().sequence <= sequence) {
    auto write = writes_.pop_front();
    unflushed_bytes_ -= write.bytes;
    if (write.to) {
      auto& answer = ready.emplace(write.to);
      answer.id = write.id;
      answer.kind = answer_kind::durable;
      answer.contested = write.contested;
    }
    if (indexed_ == 0)
      continue;
    --indexed_;
    const auto* commit = last_commit_.find(write.key_hash);
    if (commit != nullptr && *commit <= sequence)
      last_commit_.erase(write.key_hash);
  }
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
