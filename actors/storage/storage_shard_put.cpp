// The storage shard's puts: a value gets its version, and becomes part of a
// record.

#include "covey/actors/storage/storage_shard.hpp"
#include "covey/core/repair/purge.hpp"
#include "covey/core/versions/request_memory.hpp"

#include <algorithm>

namespace covey {

using storage::status;

namespace {

/// A large record is reported so often at most.
constexpr uint64_t warning_pause_us = 60'000'000;

/// How far the dates of two homes may differ when they stamp copies of one put.
constexpr uint64_t stamp_tolerance_us = 100'000;

/// Larger values are not compared: this takes the time of all others.
constexpr size_t max_compared_bytes = 64 << 10;

/// Whether a put of `op` writes what is there, to stay no shorter.
bool is_same(const core::sibling& s, const replica_op& op) {
  return !op.as<replica_put>().tombstone
         && op.payload().size() <= max_compared_bytes && s.value == op.payload()
         && (op.as<replica_put>().expires_at_ms == 0
             || (s.expires_at_ms != 0
                 && op.as<replica_put>().expires_at_ms >= s.expires_at_ms));
}

/// What a put of `op` replaces in `r`: of what its writer has not seen only
/// what no clock reads any more at `now_ms`, and the same value.
core::context replaced_by(const core::keyspace& ks, const replica_op& op,
                          const core::record& r, uint64_t now_ms,
                          bool replaces_all) {
  auto result = op.as<replica_put>().seen;
  for (const auto& s : r.siblings)
    if ((replaces_all || core::is_dead(s, now_ms, ks.emptied_us)
         || is_same(s, op))
        && !result.covers(s.id))
      result.add(s.id);
  return result;
}

std::string in_mb(size_t bytes) {
  auto tenths = bytes * 10 >> 20;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10)
         + " MB";
}

/// Since `op` was asked for first.
uint64_t age_us(const replica_op& op, uint64_t now_us) {
  return op.as<replica_put>().asked_us != 0
           ? now_us - std::min(now_us, op.as<replica_put>().asked_us)
           : 0;
}

} // namespace

status storage_shard_state::base_of(const asked& x, const std::string& key,
                                    std::string& bytes,
                                    std::optional<core::record>& r) {
  const auto& op = x.op;
  if (op.is<local_write>() && op.as<local_write>().parked) {
    const auto& ks = *keyspace_of(op);
    auto found = hints_.parked(*session, hint_key_of(ks, op, {}),
                               op.as<local_write>().absent, ks.policy, bytes);
    if (found != status::ok)
      return found;
  } else {
    std::string_view stored;
    auto found = load(key, stored);
    if (found != status::ok && found != status::not_found)
      return found;
    if (found == status::ok)
      bytes.assign(stored);
  }
  if (bytes.empty())
    r.emplace();
  else
    // A record that cannot be read is an error, never "not found".
    r = core::decode_record(bytes);
  return status::ok;
}

std::optional<core::executed_request>
storage_shard_state::executed_before(const replica_op& op,
                                     const core::record& r) const {
  if (!op.as<local_write>().request
      || config.planted == planted_bug::forget_requests)
    return std::nullopt;
  auto result = core::find_executed(r, op.as<local_write>().request);
  if (!result
      && r.executed.size()
           >= core::remembered_requests(keyspace_of(op)->policy))
    result = forgotten_.find(op.as<local_write>().request);
  return result;
}

/// Whether an earlier execution of `op` would be known here.
bool storage_shard_state::remembers(const replica_op& op, const core::record& r,
                                    const times& now) const {
  auto age = age_us(op, now.wall_us) + stamp_tolerance_us;
  auto asked_us = now.date_us - age;
  if (core::remembers_since(r, asked_us, keyspace_of(op)->policy))
    return true;
  return forgotten_.since_us() < now.wall_us - age;
}

/// What has expired by then has for all clocks.
uint64_t storage_shard_state::surely_expired_ms() const {
  auto now_ms
    = node->cluster.clocks.known() ? node->expired_us() / core::us_per_ms : 0;
  return now_ms - std::min(now_ms, config.expiry_delay_ms);
}

/// `may_follow`: the put comes after what is stored, whatever the clocks say.
uint64_t storage_shard_state::stamp_for(const replica_op& op,
                                        const core::record& r, const times& now,
                                        bool may_follow) {
  const auto& ks = *keyspace_of(op);
  // What was purged had stamps, too.
  auto floor = std::max(op.as<replica_put>().floor_stamp,
                        watermarks_.of({ks.group, op.slot}) * core::us_per_ms);
  // What comes after it was emptied counts, whatever this clock says.
  floor = std::max(floor, ks.emptied_us);
  if (may_follow)
    floor = std::max(floor, r.highest_stamp());
  return ks.policy == core::conflict_policy::lww
           ? clock.of(now.date_us - age_us(op, now.wall_us), now.date_us, floor)
           : clock.next(now.date_us, floor);
}

std::string storage_shard_state::too_large(const replica_op& op,
                                           const core::record& r,
                                           size_t before) {
  size_t now = 0;
  for (const auto& s : r.siblings)
    now += s.value.size();
  // One value may be as large as the gateway lets it be, and whoever makes a
  // record smaller is not stopped.
  if (r.siblings.size() < 2 || now <= before)
    return {};
  auto what = "the key has " + std::to_string(r.siblings.size())
              + " concurrent values of " + in_mb(now);
  if (now > config.max_record_bytes)
    return what + " with this one, the limit is "
           + in_mb(config.max_record_bytes) + " (limits.record-bytes)";
  auto now_us = node->wall_us();
  if (now > config.max_record_bytes / 2
      && now_us >= warned_us_ + warning_pause_us) {
    warned_us_ = now_us;
    node->log->warn("storage-shard {}: {}; puts without a context are refused "
                    "above {}: key {:?} of keyspace {}",
                    config.shard, what, in_mb(config.max_record_bytes), op.key,
                    keyspace_of(op)->name);
  }
  return {};
}

replica_answer storage_shard_state::begun_late(uint64_t id) const {
  return refusal(id, errc::deadline_expired,
                 node->me().name + " took too long to begin it");
}

status storage_shard_state::put(const asked& x, write_outcome& out) {
  const auto& op = x.op;
  const auto& ks = *keyspace_of(op);
  auto key = key_of(ks, op);
  std::string bytes;
  std::optional<core::record> base;
  auto found = base_of(x, key, bytes, base);
  if (found != status::ok)
    return found;
  if (!base) {
    out.durable = damaged_record(op.id);
    return status::ok;
  }
  auto& r = *base;
  out.committed.id = out.durable.id = op.id;
  // Whoever sent this copy may have gone elsewhere with the put. Not before the
  // disk was read, and after the date that the value is stamped with: a node
  // may be paused anywhere.
  auto date_us = node->date_us();
  const times now{date_us, node->wall_us()};
  if (op.as<local_write>().begin_by_us != 0
      && op.as<local_write>().begin_by_us < now.wall_us) {
    out.durable = begun_late(op.id);
    return status::ok;
  }
  // Whether another home may have executed it, and others may have replaced it
  // since.
  auto is_late = op.as<replica_put>().repeated
                 || age_us(op, now.wall_us) >= config.put_patience_us;
  auto remembers_all = !is_late || remembers(op, r, now);
  core::learn(r, op.as<replica_put>().seen_requests);
  auto known = executed_before(op, r);
  auto keeps_all = ks.policy == core::conflict_policy::siblings;
  if (keeps_all)
    forgotten_.remind(r, op.as<replica_put>().seen);
  if (known) {
    out.durable.kind = answer_kind::durable;
    out.committed.kind = answer_kind::committed;
    out.committed.dot = known->id;
    out.committed.stamp = known->stamp;
    out.committed.executed = true;
    out.committed.bytes = std::move(bytes);
    out.committed.charge = {node->worker.answers, out.committed.bytes.size()};
    return op.as<local_write>().parked ? status::ok : keep_absent(op);
  }
  if (!remembers_all && keeps_all) {
    // As a new value it would bring back what others have replaced.
    out.durable = refusal(op.id, errc::unavailable,
                          "an earlier copy of this put may have been executed, "
                          "and the key has changed too often since to tell");
    return status::ok;
  }
  // A wrong clock may have left a stamp that tells nothing of the order.
  auto is_ahead = r.highest_stamp() > now.date_us + stamp_tolerance_us;
  if (op.as<replica_put>().repeated && !keeps_all && is_ahead
      && op.as<replica_put>().floor_stamp < r.highest_stamp()) {
    out.durable = refusal(op.id, errc::unavailable,
                          "an earlier copy of this put may have been executed, "
                          "and the key has a stamp that is ahead of time: read "
                          "it, and put again");
    return status::ok;
  }
  core::write w;
  auto expired_ms
    = node->cluster.clocks.known() ? node->expired_us() / core::us_per_ms : 0;
  // Within what clocks may differ by it does, as no other home has executed it.
  auto asked_us = now.date_us - age_us(op, now.wall_us);
  auto is_next = r.highest_stamp() <= asked_us + stamp_tolerance_us;
  auto may_follow = !is_late || is_ahead || is_next;
  // Other replicas may drop a late copy as a duplicate. If it had replaced the
  // newer values, the key would be left with none.
  w.seen = replaced_by(ks, op, r, surely_expired_ms(),
                       op.as<replica_put>().replaces && may_follow);
  auto kept = std::count_if(
    r.siblings.begin(), r.siblings.end(), [&](const core::sibling& s) {
      return !w.seen.covers(s.id)
             && !core::is_dead(s, expired_ms, ks.emptied_us);
    });
  if (keeps_all && kept >= static_cast<ptrdiff_t>(config.max_siblings)) {
    out.durable = refusal(op.id, errc::too_many_siblings);
    return status::ok;
  }
  w.fresh.id
    = op.as<local_write>().parked ? hints_.parking_dot() : identity.next();
  // Whoever has seen this dot proves that we forgot having given it.
  if (r.seen.covers(w.fresh.id)
      || op.as<replica_put>().seen.covers(w.fresh.id)) {
    out.forgot = true;
    return status::failed;
  }
  w.fresh.stamp = stamp_for(op, r, now, may_follow);
  out.committed.contested = w.fresh.stamp < promises_.find(key).ballot;
  w.fresh.expires_at_ms = op.as<replica_put>().expires_at_ms;
  if (config.planted != planted_bug::forget_requests)
    w.fresh.request = op.as<local_write>().request;
  w.fresh.tombstone = op.as<replica_put>().tombstone;
  w.fresh.value = op.payload();
  out.committed.dot = w.fresh.id;
  out.committed.stamp = w.fresh.stamp;
  auto old = version_of(bytes, r);
  std::vector<core::executed_request> dropped;
  core::apply(r, w, ks.policy, &dropped);
  if (auto why = too_large(op, r, bytes.size()); !why.empty()) {
    out.durable = refusal(op.id, errc::too_many_siblings, std::move(why));
    return status::ok;
  }
  auto result = store_put(x, key, old, r, out.durable);
  if (result == status::ok && out.durable.kind == answer_kind::durable) {
    forgotten_.dropped(dropped, r, keeps_all);
    out.committed.kind = answer_kind::committed;
    out.committed.bytes = scratch_;
    out.committed.charge = {node->worker.answers, out.committed.bytes.size()};
  }
  return result;
}

status storage_shard_state::store_put(const asked& x, const std::string& key,
                                      std::optional<uint64_t> old,
                                      const core::record& r,
                                      replica_answer& durable) {
  const auto& op = x.op;
  durable.kind = answer_kind::durable;
  if (!op.as<local_write>().parked) {
    auto result = store(key, old, r);
    return result == status::ok ? keep_absent(op) : result;
  }
  scratch_.clear();
  core::encode(r, scratch_);
  ++sequence_;
  const auto& ks = *keyspace_of(op);
  std::vector<core::uuid> homeless;
  for (const auto& target : op.as<local_write>().absent) {
    hint_table::outcome kept{};
    auto result = hints_.keep(*session, hint_key_of(ks, op, target), scratch_,
                              ks.policy, sequence_, kept);
    if (result != status::ok)
      return result;
    if (kept == hint_table::outcome::no_room)
      homeless.push_back(target);
  }
  // It is the only copy: with no room for any home there is none.
  if (homeless.size() == op.as<local_write>().absent.size()) {
    durable = refusal(op.id, errc::overloaded,
                      node->me().name + " keeps as many hints as it may");
    return status::ok;
  }
  for (const auto& target : homeless)
    if (auto result = hints_.mark(*session, hint_key_of(ks, op, target));
        result != status::ok)
      return result;
  return status::ok;
}

} // namespace covey
