#include "covey/actors/storage/batch_writer.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

namespace covey {

using storage::status;

/// What the writes of the open transaction have produced.
struct batch_writer::open_writes {
  struct result {
    /// What the flush has to write.
    size_t bytes = 0;
    bool contested = false;
    /// The next of `responses` replaces the plain acknowledgement.
    bool has_response = false;
  };

  /// One for each write that has run.
  std::vector<result> results = spare_batch<result>();
  std::vector<replica_answer> responses;
  answer_groups committed;
  /// The caller has limited the requests, but not the records behind them.
  size_t extra_bytes = 0;
  bool lost_dots = false;
};

std::vector<shard_request>
batch_writer::write_batch(std::vector<located_op>& batch,
                          answer_groups& ready) {
  gate_.admit(batch, durability_.unflushed_bytes(), ready);
  if (batch.empty())
    return {};
  auto old_sequence = transaction_.sequence();
  open_writes open;
  auto result = transaction_.run_counted([&] {
    return write_all(batch, open);
  });
  if (result != status::ok) {
    // No dot of the failed batch has left the shard.
    if (open.lost_dots)
      metadata_.renew_incarnation(
        "a request refers to writes that this shard has no record of");
    gate_.reject(batch, result, ready);
    return {};
  }
  gate_.succeeded();
  respond(batch, open, transaction_.sequence() > old_sequence, ready);
  std::vector<shard_request> unwritten;
  for (auto i = open.results.size(); i < batch.size(); ++i)
    unwritten.push_back(batch[i].take());
  recycle(open.results);
  return unwritten;
}

status batch_writer::write_all(std::vector<located_op>& batch,
                               open_writes& open) {
  if (gate_.disk_is_full())
    transaction_.session().make_room();
  for (const auto& at : batch)
    metadata_.trees.prefetch(at.slot());
  auto now_us = context_.node->wall_us();
  auto result = status::ok;
  key_sketch written_keys;
  for (auto& at : batch) {
    at.is_absent = at.is_absent && !written_keys.may_contain(at.key.hash);
    written_keys.add(at.key.hash);
    write_outcome out;
    result = write_one(at, now_us, out);
    // The write has read its record first, and changed nothing. With this code,
    // the coordinator forwards a client's write to another replica.
    if (storage::is_damage(result))
      result = out.reject(records_.damage_error(at.op.id, errc::disk_lost));
    open.lost_dots = out.lost_dots;
    keep(at, out, open);
    if (result != status::ok
        || open.extra_bytes > context_.config.max_batch_bytes)
      break;
  }
  if (is_planted(context_.config.planted, planted_bug::send_before_commit))
    send_(open.committed);
  return result;
}

void batch_writer::keep(const located_op& at, write_outcome& out,
                        open_writes& open) const {
  auto request_bytes = at.op.payload().size();
  auto bytes = std::max(out.record_bytes, request_bytes);
  open.extra_bytes += bytes - request_bytes;
  open.results.push_back({bytes, out.contested, out.response.has_value()});
  if (out.response)
    open.responses.push_back(std::move(*out.response));
  auto& write = out.committed;
  if (!write.is_set)
    return;
  auto& answer = open.committed.emplace(at.from);
  answer.id = at.op.id;
  answer.kind = answer_kind::committed;
  answer.contested = write.contested;
  answer.executed = write.executed;
  answer.dot = write.dot;
  answer.stamp = write.stamp;
  answer.charge = {context_.node->worker.answers, write.bytes.size()};
  answer.bytes = std::move(write.bytes);
  if (!write.text.empty())
    answer.text = std::move(write.text);
}

void batch_writer::respond(const std::vector<located_op>& batch,
                           open_writes& open, bool has_commit,
                           answer_groups& ready) {
  open.committed.take_all([&ready](const auto& to, auto answers) {
    auto& all = ready.items_for(to);
    if (all.empty())
      all.swap(answers);
    std::move(answers.begin(), answers.end(), std::back_inserter(all));
    recycle(answers);
  });
  auto needs_flush
    = has_commit
      && !is_planted(context_.config.planted, planted_bug::ack_before_flush);
  auto sequence = transaction_.sequence();
  auto at = batch.begin();
  auto response = open.responses.begin();
  for (const auto& [bytes, contested, has_response] : open.results) {
    if (has_response && response->kind == answer_kind::failed) {
      ready.add(at->from, std::move(*response++));
    } else if (has_response) {
      if (needs_flush)
        durability_.written(sequence, at->key.hash, bytes);
      durability_.respond(*at, ready) = std::move(*response++);
    } else if (needs_flush) {
      durability_.acknowledge(sequence, *at, bytes, contested);
    } else {
      auto& answer = durability_.respond(*at, ready);
      answer.id = at->op.id;
      answer.kind = answer_kind::durable;
      answer.contested = contested;
    }
    ++at;
  }
}

status batch_writer::write_one(const located_op& at, uint64_t now_us,
                               write_outcome& out) {
  const auto& op = at.op;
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
    return hints_.mark(at, *body);
  if (const auto* body = op.find<replica_restore>())
    return local_.restore(at, *body, out);
  return out.reject(
    refusal(op.id, errc::bad_message, "a shard cannot execute this operation"));
}

} // namespace covey
