#include "covey/actors/storage/batch_writer.hpp"

#include "covey/core/base/hash.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace covey {

using storage::status;

void batch_writer::write_batch(std::vector<shard_request>& batch,
                               answer_groups& ready) {
  gate_.admit(batch, durability_.unflushed_bytes(), ready);
  if (batch.empty())
    return;
  auto planted = context_.config.planted;
  auto now_us = context_.node->wall_us();
  auto old_sequence = transaction_.sequence();
  auto outcomes = spare_batch<write_outcome>();
  outcomes.resize(batch.size());
  auto report_committed = [&] {
    for (size_t i = 0; i < batch.size(); ++i)
      if (outcomes[i].committed.kind == answer_kind::committed)
        ready.add(batch[i].from, std::move(outcomes[i].committed));
  };
  auto lost_dots = false;
  size_t written = 0;
  auto write_all = [&] {
    if (gate_.disk_is_full())
      transaction_.session().make_room();
    auto result = status::ok;
    // The caller has limited the requests, but not the records behind them.
    size_t extra_bytes = 0;
    while (written < batch.size() && result == status::ok
           && extra_bytes <= context_.config.max_batch_bytes) {
      const auto& op = batch[written].op;
      auto& out = outcomes[written++];
      result = write_one(op, now_us, out);
      lost_dots = out.lost_dots;
      extra_bytes
        += out.record_bytes - std::min(out.record_bytes, op.payload().size());
    }
    if (is_planted(planted, planted_bug::send_before_commit)) {
      report_committed();
      send_(ready);
    }
    return result;
  };
  if (auto result = transaction_.run_counted(write_all); result != status::ok) {
    // No dot of the failed batch has left the shard.
    if (lost_dots)
      metadata_.renew_incarnation(
        "a request refers to writes that this shard has no record of");
    gate_.reject(batch, result, ready);
    batch.clear();
    return;
  }
  gate_.succeeded();
  if (!is_planted(planted, planted_bug::send_before_commit))
    report_committed();
  auto sequence = transaction_.sequence();
  for (size_t i = 0; i < written; ++i) {
    auto& out = outcomes[i];
    if (out.durable.kind == answer_kind::failed) {
      ready.add(batch[i].from, std::move(out.durable));
      continue;
    }
    if (sequence > old_sequence
        && !is_planted(planted, planted_bug::ack_before_flush))
      durability_.written(
        sequence, out.key_hash,
        std::max(out.record_bytes, batch[i].op.payload().size()));
    durability_.respond(out.key_hash, batch[i], std::move(out.durable), ready);
  }
  recycle(outcomes);
  batch.erase(batch.begin(), batch.begin() + static_cast<ptrdiff_t>(written));
}

status batch_writer::write_one(const replica_op& op, uint64_t now_us,
                               write_outcome& out) {
  auto at = locate(*context_.view, op, key_buffer_);
  out.key_hash = core::hash64(at.key);
  metadata_.trees.prefetch(at.key);
  // Checked just before a dot is assigned: a node that was paused must not
  // execute a write that its client has abandoned.
  if (op.deadline_us < now_us
      && !is_planted(context_.config.planted, planted_bug::ignore_deadline))
    return out.reject(refusal(op.id, errc::deadline_expired));
  if (const auto* body = op.find<replica_put>())
    return local_.put(at, *body, out);
  if (const auto* body = op.find<replica_write>())
    return replicated_.merge(at, *body, {}, out);
  if (const auto* body = op.find<replica_edit>())
    return local_.edit(at, *body, out);
  if (const auto* body = op.find<replica_prepare>())
    return replicated_.prepare(at, *body, out);
  if (const auto* body = op.find<replica_accept>())
    return replicated_.merge(at, *body, *body, out);
  if (const auto* body = op.find<replica_release>())
    return replicated_.release(at, *body, out);
  if (const auto* body = op.find<replica_hint>())
    return hints_.store(at, *body, out);
  if (const auto* body = op.find<replica_mark>())
    return hints_.mark(at, *body, out);
  if (const auto* body = op.find<replica_restore>())
    return local_.restore(at, *body, out);
  return out.reject(
    refusal(op.id, errc::bad_message, "a shard cannot execute this operation"));
}

} // namespace covey
