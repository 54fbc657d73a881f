#include "covey/actors/storage/local_writer.hpp"

#include "covey/actors/node/ttl_clock.hpp"
#include "covey/core/leaderless/mergeable/merge_write.hpp"
#include "covey/core/leaderless/mergeable/standby_record.hpp"
#include "covey/core/leaderless/records/request_memory.hpp"
#include "covey/core/leaderless/records/restored.hpp"
#include "covey/core/leaderless/repair/purge.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace covey {

using storage::status;

namespace {

constexpr uint64_t size_warning_interval_us = 60'000'000;

/// How far the timestamps that two replicas assign to one put may differ.
constexpr uint64_t stamp_tolerance_us = 100'000;

/// Comparing larger values would delay the rest of the batch.
constexpr size_t max_compared_bytes = 64 << 10;

/// The gateway's limits on requests cover a record up to this much larger.
constexpr size_t max_uncounted_bytes = 4 << 10;

/// Restored values are backdated so that concurrent client writes win. Must be
/// well below the maximum duration of a write, which purging relies on.
constexpr uint64_t restore_backdating_us = 60'000'000;

/// Whether `put` writes the sibling's value again and expires no earlier.
bool rewrites_sibling(const replica_put& put, const core::sibling& sibling) {
  return !put.tombstone && put.value.size() <= max_compared_bytes
         && sibling.value == put.value.view()
         && (put.expires_at_ms == 0
             || (sibling.expires_at_ms != 0
                 && put.expires_at_ms >= sibling.expires_at_ms));
}

size_t value_bytes(const core::record& record) {
  size_t result = 0;
  for (const auto& sibling : record.siblings)
    result += sibling.value.size();
  return result;
}

std::string in_mb(size_t bytes) {
  auto tenths = bytes * 10 >> 20;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10)
         + " MB";
}

core::edit_defect edit_defect_of(planted_bug x) {
  return is_planted(x, planted_bug::join_context)
           ? core::edit_defect::join_context
         : is_planted(x, planted_bug::collapse_entries)
           ? core::edit_defect::collapse_entries
         : is_planted(x, planted_bug::skip_readd)
           ? core::edit_defect::skip_readd
           : core::edit_defect::none;
}

errc code_of_refusal(core::merge_refusal x) {
  return x == core::merge_refusal::over_limit      ? errc::value_too_large
         : x == core::merge_refusal::context_ahead ? errc::behind
                                                   : errc::bad_message;
}

void acknowledge_with(core::shared_bytes&& record, write_outcome& out) {
  out.committed.is_set = true;
  out.record_bytes = record.size();
  out.committed.bytes = std::move(record);
}

} // namespace

/// A put and its timing relative to the stored record.
struct local_writer::put_attempt {
  const located_op& at;
  const replica_put& body;
  uint64_t date_us;
  uint64_t wall_us;
  /// The put is ordered after the stored values, whatever their timestamps.
  bool follows_stored = false;

  /// Time since the put was first requested.
  uint64_t age_us() const {
    return body.asked_us != 0 ? wall_us - std::min(wall_us, body.asked_us) : 0;
  }
  uint64_t requested_date_us() const {
    return date_us - age_us();
  }
  bool keeps_siblings() const {
    return at.keyspace.policy == core::conflict_policy::siblings;
  }
  bool is_blind_delete() const {
    return body.tombstone && body.seen.empty() && !body.replaces
           && keeps_siblings();
  }
  /// The client's context, plus siblings that are dead at `now_ms` or that have
  /// the same value.
  void find_replaced(const core::record& record, uint64_t now_ms,
                     core::context& result) const {
    // Other replicas may drop a late attempt as a duplicate. If it had replaced
    // the newer values, the key would be left with none.
    auto replaces_all = body.replaces && follows_stored;
    result.clear();
    if (!body.seen.empty())
      result = body.seen;
    for (const auto& sibling : record.siblings)
      if ((replaces_all
           || core::is_dead(sibling, now_ms, at.keyspace.emptied_us)
           || rewrites_sibling(body, sibling))
          && !result.covers(sibling.id))
        result.add(sibling.id);
  }
};

status local_writer::put(const located_op& at, const replica_put& body,
                         write_outcome& out) {
  auto id = at.op.id;
  auto& base = scratch_.base;
  auto found = body.parked ? hints_.load_parked(at, body, base)
                           : records_.load(at, base);
  if (found != status::ok)
    return found;
  if (!base.record)
    return out.reject(records_.corruption_error(id));
  auto& record = *base.record;
  // The sender may have retried elsewhere. The process can be paused at any
  // point, so read the disk first, then the date, and check the deadline last.
  auto date_us = context_.node->date_us();
  put_attempt attempt{at, body, date_us, context_.node->wall_us()};
  if (body.begin_by_us != 0 && body.begin_by_us < attempt.wall_us)
    return out.reject(late_start_error(id));
  // Another replica may have executed a late put already, and other writes may
  // have replaced its value since.
  auto is_late
    = body.repeated || attempt.age_us() >= context_.config.put_patience_us;
  auto history_complete = !is_late || would_remember(attempt, record);
  if (!body.seen_requests.empty())
    core::learn(record, body.seen_requests);
  auto earlier = find_execution(attempt, record);
  if (attempt.keeps_siblings())
    metadata_.history.requests().remind(record, body.seen);
  if (earlier) {
    out.committed.dot = earlier->id;
    out.committed.stamp = earlier->stamp;
    out.committed.executed = true;
    acknowledge_with(std::move(base.bytes), out);
    return body.parked ? status::ok : hints_.store_for_absent(at, body);
  }
  // Executing the put again could bring back a replaced value.
  if (!history_complete && attempt.keeps_siblings())
    return out.reject(refusal(
      id, errc::unavailable,
      "an earlier attempt of this put may have been applied, but the key has "
      "changed too often to tell; read the key before writing again"));
  // A timestamp from a wrong clock says nothing about the order of writes.
  auto stored_stamp = record.highest_stamp();
  auto is_ahead = stored_stamp > date_us + stamp_tolerance_us;
  if (body.repeated && !attempt.keeps_siblings() && is_ahead
      && body.floor_stamp < stored_stamp)
    return out.reject(refusal(
      id, errc::unavailable,
      "an earlier attempt of this put may have been applied, and the key has a "
      "timestamp in the future; read the key before writing again"));
  attempt.follows_stored
    = !is_late || is_ahead
      || stored_stamp <= attempt.requested_date_us() + stamp_tolerance_us;
  return apply(attempt, base, out);
}

bool local_writer::would_remember(const put_attempt& attempt,
                                  const core::record& record) const {
  auto age_us = attempt.age_us() + stamp_tolerance_us;
  return core::remembers_since(record, attempt.date_us - age_us,
                               attempt.at.keyspace.policy)
         || metadata_.history.requests().since_us() < attempt.wall_us - age_us;
}

std::optional<core::executed_request>
local_writer::find_execution(const put_attempt& attempt,
                             const core::record& record) const {
  const auto& request = attempt.body.request;
  if (!request
      || is_planted(context_.config.planted, planted_bug::forget_requests))
    return std::nullopt;
  auto result = core::find_executed(record, request);
  if (!result
      && record.executed.size()
           >= core::remembered_requests(attempt.at.keyspace.policy))
    result = metadata_.history.requests().find(request);
  return result;
}

status local_writer::apply(const put_attempt& attempt, loaded_record& base,
                           write_outcome& out) {
  const auto& config = context_.config;
  const auto& at = attempt.at;
  const auto& body = attempt.body;
  auto& record = *base.record;
  auto now_ms = core::next_expiry(record) ? context_.expiry_clock_ms() : 0;
  auto& change = scratch_.change;
  // Expired siblings are replaced only once they have expired on every clock.
  attempt.find_replaced(
    record, now_ms - std::min(now_ms, config.expiry_delay_ms), change.seen);
  auto survives = [&](const core::sibling& sibling) {
    return !change.seen.covers(sibling.id)
           && !core::is_dead(sibling, now_ms, at.keyspace.emptied_us);
  };
  if (attempt.keeps_siblings()
      && std::count_if(record.siblings.begin(), record.siblings.end(), survives)
           >= static_cast<ptrdiff_t>(config.max_siblings))
    return out.reject(refusal(at.op.id, errc::too_many_siblings));
  if (attempt.is_blind_delete()
      && std::any_of(record.siblings.begin(), record.siblings.end(),
                     [&](const core::sibling& x) {
                       return !x.tombstone && survives(x);
                     }))
    return out.reject(refusal(
      at.op.id, errc::bad_context,
      "the key has a value, and a delete without a context would leave it"));
  auto& fresh = change.fresh = {};
  fresh.id
    = body.parked ? metadata_.hints.parking_dot() : metadata_.identity.next();
  if (record.seen.covers(fresh.id) || body.seen.covers(fresh.id))
    return out.abort_for_lost_dots();
  fresh.stamp = next_timestamp(attempt, record);
  fresh.expires_at_ms = body.expires_at_ms;
  if (!is_planted(config.planted, planted_bug::forget_requests))
    fresh.request = body.request;
  fresh.tombstone = body.tombstone;
  fresh.value = body.value.view();
  out.committed.contested
    = fresh.stamp < metadata_.promises.find(at.key.bytes).ballot;
  out.committed.dot = fresh.id;
  out.committed.stamp = fresh.stamp;
  auto old_version = records_.version_of(at.key.bytes, base.bytes, record);
  auto& dropped = scratch_.dropped;
  dropped.clear();
  core::apply(record, change, at.keyspace.policy, &dropped);
  // The gateway limits single values.
  if (record.siblings.size() > 1)
    if (auto error = check_size(at, record, base.bytes.size()); !error.empty())
      return out.reject(
        refusal(at.op.id, errc::too_many_siblings, std::move(error)));
  if (!has_memory_for(at, record))
    return out.reject(memory_error(at.op.id));
  auto result = body.parked
                  ? hints_.park(at, body, records_.encode(record), out)
                  : store(at, body, old_version, record);
  if (result != status::ok || out.response)
    return result;
  metadata_.history.requests().dropped(dropped, record,
                                       attempt.keeps_siblings());
  acknowledge_with(records_.take_encoded(), out);
  return status::ok;
}

uint64_t local_writer::lowest_timestamp(const located_op& at,
                                        uint64_t earliest_us) const {
  // Purged records had timestamps below the watermark.
  return std::max(metadata_.watermarks.of_unless_below(at.slot(), earliest_us)
                    * core::us_per_ms,
                  at.keyspace.emptied_us);
}

uint64_t local_writer::next_timestamp(const put_attempt& attempt,
                                      const core::record& record) {
  const auto& keyspace = attempt.at.keyspace;
  auto earliest_us = std::min(attempt.requested_date_us(), attempt.date_us);
  auto floor = std::max(attempt.body.floor_stamp,
                        lowest_timestamp(attempt.at, earliest_us));
  if (attempt.follows_stored)
    floor = std::max(floor, record.highest_stamp());
  return keyspace.policy == core::conflict_policy::lww
           ? clock_.of(attempt.requested_date_us(), attempt.date_us, floor)
           : clock_.next(attempt.date_us, floor);
}

std::string local_writer::check_size(const located_op& at,
                                     const core::record& record,
                                     size_t old_bytes) {
  size_t limit = context_.config.max_record_bytes;
  auto bytes = value_bytes(record);
  // Shrinking a record is always allowed.
  if (bytes <= old_bytes || bytes <= limit / 2)
    return {};
  if (bytes > limit)
    return "the key would have " + std::to_string(record.siblings.size())
           + " siblings totalling " + in_mb(bytes) + ", above the limit of "
           + in_mb(limit)
           + " (limits.record-bytes); read the key and write with its context";
  auto now_us = context_.node->wall_us();
  if (now_us >= warned_us_ + size_warning_interval_us) {
    warned_us_ = now_us;
    context_.node->log->warn(
      "storage-shard {}: key {:?} in keyspace {} has {} siblings totalling {}; "
      "above {}, puts without a context are rejected",
      context_.config.shard, at.op.key.view(), at.keyspace.name,
      record.siblings.size(), in_mb(bytes), in_mb(limit));
  }
  return {};
}

bool local_writer::has_memory_for(const located_op& at,
                                  const core::record& record) const {
  // A dot and a timestamp.
  constexpr size_t sibling_overhead = 24;
  auto bytes = value_bytes(record) + sibling_overhead * record.siblings.size();
  return bytes <= at.op.payload().size() + max_uncounted_bytes
         || context_.node->worker.answers->admits(bytes);
}

status local_writer::restore(const located_op& at, const replica_restore& body,
                             write_outcome& out) {
  auto id = at.op.id;
  if (body.begin_by_us != 0 && body.begin_by_us < context_.node->wall_us())
    return out.reject(late_start_error(id));
  auto incoming = core::decode_record(body.record.view());
  if (!incoming || incoming->siblings.empty())
    return out.reject(malformed_record(id));
  if (core::has_entries(*incoming))
    return out.reject(
      refusal(id, errc::bad_message,
              "the record is from a mergeable keyspace; restore "
              "it into a keyspace with the policy 'mergeable'"));
  // A fallback node does not know what the replicas have stored.
  if (body.parked)
    return out.reject(
      refusal(id, errc::unavailable,
              "no replica of the key is reachable; retry when one is up"));
  // The backup may come from this node, from before it lost writes.
  if (metadata_.identity.is_behind(incoming->seen))
    return out.abort_for_lost_dots();
  metadata_.peers.observe(incoming->seen);
  loaded_record base;
  if (auto found = records_.load(at, base); found != status::ok)
    return found;
  if (!base.record)
    return out.reject(records_.corruption_error(id));
  const auto& before = *base.record;
  if (metadata_.identity.is_behind(before.seen))
    return out.abort_for_lost_dots();
  if (replaces(at, *incoming, before))
    return replace(at, body,
                   records_.version_of(at.key.bytes, base.bytes, before),
                   before, std::move(*incoming), out);
  auto after = core::find_executed(before, body.request)
                 ? core::record{before}
                 : combine(at, body, before, std::move(*incoming));
  if (after.siblings.empty())
    return out.reject(refusal(id, errc::bad_message,
                              "the version history of the restored record "
                              "contradicts the stored record"));
  out.committed.dot = after.siblings.front().id;
  out.committed.stamp = after.highest_stamp();
  if (!has_memory_for(at, after))
    return out.reject(memory_error(id));
  if (core::same_version(after, before)) {
    // Other replicas may still lack the record.
    auto result = hints_.store_for_absent(at, body);
    if (result == status::ok)
      acknowledge_with(std::move(base.bytes), out);
    return result;
  }
  auto result = store(
    at, body, records_.version_of(at.key.bytes, base.bytes, before), after);
  if (result == status::ok)
    acknowledge_with(records_.take_encoded(), out);
  return result;
}

bool local_writer::replaces(const located_op& at, const core::record& saved,
                            const core::record& stored) {
  return at.keyspace.standby != 0
         && core::is_replacement(saved, stored, at.keyspace.emptied_us);
}

status local_writer::replace(const located_op& at, const local_write& body,
                             const std::optional<stored_version>& old_version,
                             const core::record& stored, core::record saved,
                             write_outcome& out) {
  auto after = core::replace_in_standby(
    stored, std::move(saved), at.keyspace.policy, restore_timestamp(at));
  if (!after)
    return out.reject(refusal(at.op.id, errc::bad_message,
                              "the standby has a later version of the key; "
                              "check the clock of the follower"));
  if (!has_memory_for(at, *after))
    return out.reject(memory_error(at.op.id));
  out.committed.dot = after->siblings.front().id;
  out.committed.stamp = after->highest_stamp();
  auto result = store(at, body, old_version, *after);
  if (result == status::ok)
    acknowledge_with(records_.take_encoded(), out);
  return result;
}

uint64_t local_writer::restore_timestamp(const located_op& at) const {
  return std::max(context_.node->date_us() - restore_backdating_us,
                  lowest_timestamp(at))
         + 1;
}

core::record local_writer::combine(const located_op& at,
                                   const replica_restore& body,
                                   const core::record& base,
                                   core::record&& incoming) {
  const auto& keyspace = at.keyspace;
  auto stamp = restore_timestamp(at);
  if (base.empty()) {
    core::restamp(incoming, base, keyspace.policy, stamp);
    return std::move(incoming);
  }
  // The clock that reads use: a value hidden from them must not block a
  // restore.
  auto now_ms = context_.node->expired_us() / core::us_per_ms;
  auto is_dead = [&](const core::sibling& sibling) {
    return body.revives ? core::is_dead(sibling, now_ms, keyspace.emptied_us)
                        : sibling.stamp <= keyspace.emptied_us;
  };
  if (!std::all_of(base.siblings.begin(), base.siblings.end(), is_dead)) {
    core::restamp(incoming, base, keyspace.policy, stamp);
    return core::merge(base, incoming, keyspace.policy);
  }
  return core::revive(base, incoming, keyspace.policy,
                      std::max(stamp, base.highest_stamp() + 1), body.request,
                      [this] {
                        return metadata_.identity.next();
                      });
}

status local_writer::edit(const located_op& at, const replica_edit& body,
                          write_outcome& out) {
  auto id = at.op.id;
  loaded_record base;
  if (auto found = records_.load(at, base); found != status::ok)
    return found;
  if (!base.record)
    return out.reject(records_.corruption_error(id));
  if (body.begin_by_us != 0 && body.begin_by_us < context_.node->wall_us())
    return out.reject(late_start_error(id));
  auto& record = *base.record;
  auto old_version = records_.version_of(at.key.bytes, base.bytes, record);
  for (const auto& bytes : body.records) {
    auto other = core::decode_record(bytes);
    if (!other)
      return out.reject(malformed_record(id));
    metadata_.peers.observe(other->seen);
    // That replica may not have swept an emptied keyspace yet.
    core::annul(*other, at.keyspace.emptied_us);
    record = core::merge(record, *other, at.keyspace.policy);
  }
  auto known = record.seen;
  known.join(body.observed);
  auto saved = core::is_restore(body.form)
                 ? core::decode_record(body.payload.view())
                 : std::nullopt;
  if (saved)
    known.join(saved->seen);
  if (metadata_.identity.is_behind(known))
    return out.abort_for_lost_dots();
  if (saved && replaces(at, *saved, record))
    return replace(at, body, old_version, record, std::move(*saved), out);
  auto author = author_of(at, body, record);
  core::merge_settings settings;
  settings.limits.value_bytes = context_.config.max_value_bytes;
  settings.limits.record_bytes = context_.config.max_record_bytes;
  settings.date_ms = ttl_start_us(*context_.node) / core::us_per_ms;
  settings.clock_doubt_ms = clock_doubt_ms(*context_.node);
  settings.default_expiry_ms = body.expires_at_ms;
  settings.random = body.request.low;
  core::merge_write write{record, author, settings, *context_.node->procedures};
  auto outcome = write.execute(body.form, body.payload.view());
  if (outcome.refusal != core::merge_refusal::none)
    return out.reject(
      refusal(id, code_of_refusal(outcome.refusal), std::move(outcome.text)));
  if (!has_memory_for(at, record))
    return out.reject(memory_error(id));
  auto result = store(at, body, old_version, record);
  if (result != status::ok)
    return result;
  out.committed.text = std::move(outcome.text);
  acknowledge_with(records_.take_encoded(), out);
  return status::ok;
}

core::edit_author local_writer::author_of(const located_op& at,
                                          const replica_edit& body,
                                          const core::record& record) {
  core::edit_author result;
  // The clock that reads use: a key that they hide must start again.
  result.when
    = {context_.node->expired_us() / core::us_per_ms, at.keyspace.emptied_us};
  result.writer = metadata_.identity.incarnation();
  result.next_dot = [this] {
    return metadata_.identity.next();
  };
  auto date_us = context_.node->date_us();
  auto floor = std::max(lowest_timestamp(at), record.highest_stamp());
  result.stamp = core::is_restore(body.form)
                   ? std::max(date_us - restore_backdating_us, floor) + 1
                   : clock_.next(date_us, floor);
  result.observed = body.observed;
  result.defect = edit_defect_of(context_.config.planted);
  return result;
}

status local_writer::store(const located_op& at, const local_write& body,
                           const std::optional<stored_version>& old_version,
                           const core::record& record) {
  auto result = records_.store(at.key, old_version, record);
  return result == status::ok ? hints_.store_for_absent(at, body) : result;
}

replica_answer local_writer::late_start_error(uint64_t id) const {
  return refusal(id, errc::deadline_expired,
                 context_.node->me().name
                   + " did not start the write in time; retry the request");
}

replica_answer local_writer::memory_error(uint64_t id) const {
  ++context_.node->worker.counters.answers_refused;
  return refusal(id, errc::overloaded,
                 context_.node->me().name
                   + " has reached its memory limit for records in flight "
                     "(limits.answers-mb); retry later");
}

} // namespace covey
