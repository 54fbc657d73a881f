// The storage shard's writes: where versions meet.

#include "covey/actors/storage/storage_shard.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/repair/purge.hpp"
#include "covey/storage/layout.hpp"

#include <algorithm>

namespace covey {

using storage::status;

namespace {

errc code_of(status x) {
  return x == status::disk_full ? errc::disk_full : errc::storage_failed;
}

/// Whether a nearly full disk takes `op`. Deleting is how users free space.
bool may_use_reserve(const replica_op& op) {
  switch (op.verb()) {
    case replica_verb::put:
      return op.as<replica_put>().tombstone;
    case replica_verb::write: {
      auto r = core::decode_record(op.payload());
      return r
             && std::all_of(r->siblings.begin(), r->siblings.end(),
                            [](const core::sibling& s) {
                              return s.tombstone;
                            });
    }
    case replica_verb::prepare:
    case replica_verb::release:
      return true;
    default:
      return op.is<replica_accept>() && op.as<replica_accept>().uses_reserve;
  }
}

} // namespace

/// That one record cannot be read is no reason to fail the others of its batch.
replica_answer storage_shard_state::damaged_record(uint64_t id) const {
  return refusal(id, errc::storage_failed,
                 "the record of this key at " + node->me().name
                   + " cannot be decoded");
}

/// Within the transaction of its batch. Anything but `ok` undoes them all.
status storage_shard_state::write_one(const asked& x, uint64_t now_us,
                                      write_outcome& out) {
  // Checked just before the dot is given: a node that was paused must not
  // execute what its client has given up.
  if (x.op.deadline_us < now_us
      && config.planted != planted_bug::ignore_deadline) {
    out.durable = refusal(x.op.id, errc::deadline_expired);
    return status::ok;
  }
  switch (x.op.verb()) {
    case replica_verb::put:
      return put(x, out);
    case replica_verb::restore:
      return restore(x, out);
    case replica_verb::hint:
      return keep_hint(x, out.durable);
    case replica_verb::mark:
      return mark_slot(x, out.durable);
    case replica_verb::prepare:
      return prepare(x, out.durable);
    case replica_verb::release: {
      out.durable.id = x.op.id;
      out.durable.kind = answer_kind::record;
      auto result
        = promises_.release(*session, key_of(*keyspace_of(x.op), x.op),
                            x.op.as<round_step>().round);
      sequence_ += result == status::ok ? 1 : 0;
      return result == status::not_found ? status::ok : result;
    }
    default:
      return merge(x, out);
  }
}

/// Nothing of the batch has been written.
void storage_shard_state::refuse_all(std::vector<asked>& batch, status why,
                                     answer_groups& now) {
  node->disk.full = why == status::disk_full || disk_full_;
  if (why != last_refusal_)
    node->log->warn("storage-shard {} refuses writes: {}", config.shard,
                    storage::to_string(why));
  last_refusal_ = why;
  for (auto& x : batch) {
    auto refused = refusal(x.op.id, code_of(why));
    now.add(x.from, std::move(refused));
  }
}

void storage_shard_state::write_all(std::vector<asked>& batch,
                                    answer_groups& now) {
  if (unflushed_bytes_ > config.max_unflushed_bytes) {
    for (auto& x : batch)
      now.add(x.from, refusal(x.op.id, errc::overloaded,
                              node->me().name
                                + " waits for its disk: as many bytes "
                                  "are not flushed as may be"));
    return;
  }
  if (disk_full_) {
    std::vector<asked> refused;
    for (auto& x : std::exchange(batch, {}))
      (may_use_reserve(x.op) ? batch : refused).push_back(std::move(x));
    if (!refused.empty())
      refuse_all(refused, status::disk_full, now);
  }
  auto now_us = node->wall_us();
  std::vector<write_outcome> outcomes(batch.size());
  auto result = session->begin();
  auto begun = result == status::ok;
  if (begun && disk_full_)
    session->make_room();
  auto before = sequence_;
  auto forgot = false;
  for (size_t i = 0; i < batch.size() && result == status::ok; ++i) {
    auto& x = batch[i];
    auto& out = outcomes[i];
    const auto* ks = keyspace_of(x.op);
    COVEY_CHECK(ks != nullptr);
    auto key = key_of(*ks, x.op);
    out.key_hash = core::hash64(key);
    trees_.prefetch(key);
    result = write_one(x, now_us, out);
    forgot = out.forgot;
  }
  auto tell_committed = [&] {
    for (size_t i = 0; i < batch.size(); ++i)
      if (outcomes[i].committed.kind == answer_kind::committed) {
        now.add(batch[i].from, std::move(outcomes[i].committed));
        outcomes[i].committed.kind = answer_kind::failed;
      }
  };
  if (config.planted == planted_bug::send_before_commit) {
    tell_committed();
    send_answers(now);
  }
  if (result == status::ok && sequence_ > before) {
    std::string row;
    core::byte_writer{row}.u64(sequence_);
    result = session->put(storage::system_table,
                          storage::sequence_row(config.shard), row);
    if (auto dropped = forgotten_.to_save(); dropped && result == status::ok)
      result = session->put(
        storage::system_table,
        storage::forgotten_row(config.shard, dropped->place), dropped->bytes);
    if (result == status::ok)
      result = hints_.save(*session);
    if (result == status::ok) {
      begun = false;
      result = session->commit();
    }
  }
  if (begun)
    session->rollback();
  if (result != status::ok) {
    sequence_ = before;
    hints_.rolled_back();
    trees_.rolled_back();
    forgotten_.rolled_back();
    promises_.rolled_back();
    // No dot of this batch has left, and none of its incarnation will.
    if (forgot)
      renew("writes of its own that it does not know have been seen");
    refuse_all(batch, result, now);
    return;
  }
  if (!disk_full_)
    last_refusal_ = status::ok;
  promises_.committed();
  hints_.committed();
  trees_.committed();
  forgotten_.committed(now_us);
  tell_committed();
  for (size_t i = 0; i < batch.size(); ++i) {
    auto& out = outcomes[i];
    if (sequence_ > before && out.durable.kind != answer_kind::failed
        && config.planted != planted_bug::ack_before_flush) {
      unflushed_[out.key_hash] = sequence_;
      written_.push_back(
        {sequence_, out.key_hash, batch[i].op.payload().size()});
      unflushed_bytes_ += written_.back().bytes;
    }
    if (out.durable.kind == answer_kind::failed)
      now.add(batch[i].from, std::move(out.durable));
    else
      answer_flushed(out.key_hash, batch[i], std::move(out.durable), now);
  }
}

status storage_shard_state::load(const std::string& key,
                                 std::string_view& bytes) {
  if (session->recall(table(), key, bytes))
    return status::ok;
  if (filter_ready_ && !filter_.maybe_contains(key)) {
    ++node->worker.counters.filter_skips;
    return status::not_found;
  }
  auto found = session->get(table(), key, bytes);
  if (found == status::failed
      && config.planted == planted_bug::error_is_absence)
    return status::not_found;
  return found;
}

std::optional<uint64_t>
storage_shard_state::version_of(std::string_view stored,
                                const core::record& r) const {
  if (!config.trees || stored.empty())
    return std::nullopt;
  return core::version_hash(r);
}

/// Most records live for ever: those cost nothing.
void storage_shard_state::expect_end(const std::string& key,
                                     const core::record& r) {
  auto ends = [](const core::sibling& s) {
    return s.tombstone || s.expires_at_ms != 0;
  };
  storage::record_position at;
  if (std::any_of(r.siblings.begin(), r.siblings.end(), ends)
      && storage::parse_record_key(key, at))
    watermarks_.stored({at.group, at.slot}, r);
}

status storage_shard_state::store(const std::string& key,
                                  std::optional<uint64_t> old,
                                  const core::record& r) {
  scratch_.clear();
  core::encode(r, scratch_);
  auto result = session->put(table(), key, scratch_);
  if (result == status::ok) {
    note_key(core::hash64(key));
    ++sequence_;
    expect_end(key, r);
    result = trees_.changed(*session, key, old, r);
  }
  if (result == status::ok)
    result = promises_.fulfil(*session, key, core::accepted_ballot(r));
  return result;
}

void storage_shard_state::note_counters(const core::record& incoming) {
  for (const auto* part : {&incoming.seen.vector(), &incoming.seen.singles()})
    for (const auto& d : *part) {
      auto& highest = seen_of_others[d.inc];
      highest = std::max(highest, d.counter);
    }
  // Only incarnations in use matter: forgetting old ones is harmless.
  while (seen_of_others.size() > max_seen_of_others)
    seen_of_others.erase(seen_of_others.begin());
}

status storage_shard_state::prepare(const asked& x, replica_answer& answer) {
  const auto& op = x.op;
  const auto& ks = *keyspace_of(op);
  auto key = key_of(ks, op);
  std::string bytes;
  std::optional<core::record> stored;
  if (auto found = base_of(x, key, bytes, stored); found != status::ok)
    return found;
  if (!stored) {
    answer = damaged_record(op.id);
    return status::ok;
  }
  auto open = promises_.find(key);
  // Purged records had timestamps too.
  auto floor = std::max(core::promise_floor(*stored, open),
                        watermarks_.of({ks.group, op.slot}) * core::us_per_ms);
  if (op.epoch < ks.changed_in(op.slot)) {
    // The slot has moved while the prepare waited for its turn.
    answer = refusal(op.id, errc::stale_epoch);
  } else if (op.as<round_step>().ballot != 0
             && op.as<round_step>().ballot <= floor) {
    answer = ballot_refusal(op.id, floor);
  } else if (!promises_.has_room(key)
             || !node->worker.answers->admits_first(bytes.size())) {
    answer = refusal(op.id, errc::overloaded);
  } else {
    auto next = core::next_promise(op.as<round_step>().ballot, *stored, open);
    answer.id = op.id;
    answer.kind = answer_kind::record;
    answer.contested = open.ballot > stored->highest_stamp();
    for (const auto& request : op.as<round_step>().requests)
      if (auto known = forgotten_.find(request))
        answer.known_requests.push_back(*known);
    answer.charge = {node->worker.answers, bytes.size()};
    answer.bytes = std::move(bytes);
    if (op.as<round_step>().ballot != 0) {
      ++sequence_;
      return promises_.add(*session, key, next, op.as<round_step>().round);
    }
  }
  return status::ok;
}

status storage_shard_state::merge(const asked& x, write_outcome& out) {
  const auto& op = x.op;
  const auto& ks = *keyspace_of(op);
  out.durable.id = op.id;
  auto incoming = core::decode_record(op.payload());
  if (!incoming) {
    out.durable
      = refusal(op.id, errc::bad_message, "the record cannot be decoded");
    return status::ok;
  }
  // Whoever knows more of our incarnation than we do proves that we forgot.
  if (incoming->seen.highest(identity.incarnation()) > identity.counter()) {
    out.forgot = true;
    return status::failed;
  }
  note_counters(*incoming);
  // It comes from somebody who has not swept it yet.
  core::annul(*incoming, ks.emptied_us);
  auto key = key_of(ks, op);
  std::string_view bytes;
  auto found = load(key, bytes);
  if (found != status::ok && found != status::not_found)
    return found;
  out.durable.kind = answer_kind::durable;
  std::optional<core::record> stored;
  if (found == status::ok) {
    stored = core::decode_record(bytes);
    if (!stored) {
      out.durable = damaged_record(op.id);
      return status::ok;
    }
  }
  const round_step no_round;
  const auto& step = op.is<round_step>() ? op.as<round_step>() : no_round;
  const core::record absent;
  const auto& current = stored ? *stored : absent;
  auto open = promises_.find(key);
  if (step.ballot != 0 && !core::may_accept(step.ballot, current, open)
      && config.planted != planted_bug::accept_stale) {
    out.durable = ballot_refusal(op.id, core::promise_floor(current, open));
    return status::ok;
  }
  out.durable.contested = core::is_contested(*incoming, current, open);
  for (const auto& request : step.requests) {
    forgotten_.remember(
      {request, {core::update_incarnation, step.ballot}, step.ballot, false});
    ++sequence_;
  }
  switch (core::admit(stored ? &*stored : nullptr, *incoming,
                      watermarks_.of({ks.group, op.slot}),
                      {op.background, op.as<record_transfer>().watermark_ms})) {
    case core::admission::purged:
      return status::ok;
    case core::admission::outdated:
      ++node->worker.counters.outdated;
      out.durable = refusal(op.id, errc::outdated);
      return status::ok;
    case core::admission::merge:
      break;
  }
  auto keeps_all = ks.policy == core::conflict_policy::siblings;
  if (!stored)
    return store(key, std::nullopt, *incoming);
  auto old = version_of(bytes, *stored);
  auto corrected = keeps_all && forgotten_.drop_replaced(*stored, *incoming);
  std::vector<core::executed_request> dropped;
  auto merged = core::merge(*stored, *incoming, ks.policy, &dropped);
  // Whoever has put together what was read is about to answer with it.
  if (corrected && !op.background)
    core::encode(merged, out.durable.bytes);
  if (core::same_version(merged, *stored))
    return status::ok;
  forgotten_.dropped(dropped, merged, keeps_all);
  return store(key, old, merged);
}

} // namespace covey
