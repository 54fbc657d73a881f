#include "covey/actors/storage/replica_writer.hpp"

#include "covey/core/leaderless/caspaxos/promise.hpp"
#include "covey/core/leaderless/repair/purge.hpp"
#include "covey/storage/layout.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace covey {

using storage::status;

status replica_writer::merge(const located_op& at, const record_transfer& body,
                             const round_step& step, write_outcome& out) {
  const auto& op = at.op;
  auto& incoming = scratch_.incoming;
  auto& stored = scratch_.stored;
  if (!core::decode_into(incoming, body.record.view()))
    return out.reject(malformed_record(op.id));
  if (metadata_.identity.is_behind(incoming.seen))
    return out.abort_for_lost_dots();
  metadata_.peers.observe(incoming.seen);
  // The sender may not have swept an emptied keyspace yet.
  auto is_as_sent = !core::annul(incoming, at.keyspace.emptied_us);
  std::string_view bytes;
  auto found = records_.find(at, bytes);
  auto exists = found == status::ok;
  if (!exists && found != status::not_found)
    return found;
  stored.clear();
  if (exists && !core::decode_into(stored, bytes))
    return out.reject(records_.corruption_error(op.id));
  if (auto fence = metadata_.promises.fence();
      step.ballot != 0 && step.ballot <= fence)
    return out.reject(ballot_refusal(op.id, fence));
  auto promise = metadata_.promises.find(at.key.bytes);
  if (step.ballot != 0 && !core::may_accept(step.ballot, stored, promise)
      && !is_planted(context_.config.planted, planted_bug::accept_stale))
    return out.reject(
      ballot_refusal(op.id, core::promise_floor(stored, promise)));
  out.contested = core::is_contested(incoming, stored, promise);
  for (const auto& request : step.requests) {
    metadata_.history.requests().remember(
      {request, {core::update_incarnation, step.ballot}, step.ballot, false});
    transaction_.advance();
  }
  // For a client's write, only a watermark above its timestamp matters.
  auto watermark_ms = metadata_.watermarks.of_unless_below(
    at.slot(), op.background ? 0 : incoming.highest_stamp());
  switch (core::admit(exists ? &stored : nullptr, incoming, watermark_ms,
                      {op.background, body.watermark_ms})) {
    case core::admission::purged:
      return status::ok;
    case core::admission::outdated:
      ++context_.node->worker.counters.outdated;
      return out.reject(refusal(op.id, errc::outdated));
    case core::admission::merge:
      break;
  }
  auto as_sent = is_as_sent ? body.record.view() : std::string_view{};
  if (exists)
    return replace(at, bytes, as_sent, out);
  return records_.store(at.key, std::nullopt, incoming,
                        is_as_sent ? as_sent : records_.encode(incoming));
}

status replica_writer::replace(const located_op& at,
                               std::string_view stored_bytes,
                               std::string_view incoming_bytes,
                               write_outcome& out) {
  auto& [incoming, stored, merged, dropped] = scratch_;
  auto policy = at.keyspace.policy;
  auto keeps_siblings = policy == core::conflict_policy::siblings;
  auto& history = metadata_.history.requests();
  auto corrected = keeps_siblings && history.drop_replaced(stored, incoming);
  auto is_as_sent = !incoming_bytes.empty() && !corrected;
  if (!is_as_sent || !core::supersedes(incoming, stored, policy, dropped)) {
    dropped.clear();
    core::merge_into(merged, stored, incoming, policy, &dropped);
    // In a read repair, the coordinator is about to return the incoming record
    // to a client, and needs the correction.
    if (corrected && !at.op.background) {
      auto& answer = out.respond(at.op.id, answer_kind::durable);
      answer.contested = out.contested;
      answer.bytes = core::shared_bytes::copy_of(records_.encode(merged));
    }
    if (core::same_version(merged, stored))
      return status::ok;
    is_as_sent = is_as_sent && core::same_contents(merged, incoming);
  }
  const auto& result = is_as_sent ? incoming : merged;
  // The values of `stored` and `merged` point into the session, so read them
  // before the first write.
  auto old_version = records_.version_of(at.key.bytes, stored_bytes, stored);
  std::string_view encoded
    = is_as_sent ? incoming_bytes : records_.encode(merged);
  auto& watermarks = metadata_.watermarks;
  if (core::gone_at(result)
      && core::is_backdated_delete(stored, result, watermarks.of(at.slot())))
    if (auto postponed
        = watermarks.postpone_purging(records_.session(), at.slot());
        postponed != status::ok)
      return postponed;
  history.dropped(dropped, result, keeps_siblings);
  out.record_bytes = encoded.size();
  return records_.store(at.key, old_version, result, encoded);
}

status replica_writer::prepare(const located_op& at,
                               const replica_prepare& body,
                               write_outcome& out) {
  const auto& op = at.op;
  loaded_record stored;
  if (auto found = records_.load(at, stored); found != status::ok)
    return found;
  if (!stored.record)
    return out.reject(records_.corruption_error(op.id));
  // The slot may have moved while the prepare waited for its turn.
  if (op.epoch < at.keyspace.changed_in(op.slot))
    return out.reject(refusal(op.id, errc::stale_epoch));
  std::string key{at.key.bytes};
  auto promise = metadata_.promises.find(key);
  // Purged records had timestamps too.
  auto floor = std::max({core::promise_floor(*stored.record, promise),
                         metadata_.watermarks.of(at.slot()) * core::us_per_ms,
                         metadata_.promises.fence()});
  if (body.ballot != 0 && body.ballot <= floor)
    return out.reject(ballot_refusal(op.id, floor));
  const auto& budget = context_.node->worker.answers;
  if (!metadata_.promises.has_room(key)
      || !budget->admits_first(stored.bytes.size()))
    return out.reject(refusal(op.id, errc::overloaded));
  auto next = core::next_promise(body.ballot, *stored.record, promise);
  auto& answer = out.respond(op.id, answer_kind::record);
  answer.contested = promise.ballot > stored.record->highest_stamp();
  for (const auto& request : body.requests)
    if (auto known = metadata_.history.requests().find(request))
      answer.known_requests.push_back(*known);
  answer.charge = {budget, stored.bytes.size()};
  answer.bytes = std::move(stored.bytes);
  if (body.ballot == 0)
    return status::ok;
  transaction_.advance();
  return metadata_.promises.add(transaction_.session(), key, next, body.round);
}

status replica_writer::release(const located_op& at,
                               const replica_release& body,
                               write_outcome& out) {
  out.respond(at.op.id, answer_kind::record);
  auto result = metadata_.promises.release(
    transaction_.session(), std::string{at.key.bytes}, body.round);
  if (result == status::ok)
    transaction_.advance();
  return result == status::not_found ? status::ok : result;
}

void replica_writer::remove_obsolete_promises() {
  auto is_obsolete = [this](const std::string& key, uint64_t ballot) {
    storage::record_position at;
    storage::parse_record_key(key, at);
    const auto* keyspace = context_.view->find_keyspace(at.keyspace);
    // Every replica has every proposal below the watermark.
    return keyspace == nullptr
           || !keyspace->at(at.slot).is_home(context_.node->self)
           || ballot / 1000 < metadata_.watermarks.of({at.group, at.slot});
  };
  metadata_.promises.sweep(transaction_, is_obsolete);
}

} // namespace covey
