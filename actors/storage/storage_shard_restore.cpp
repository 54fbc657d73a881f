// The storage shard's restores: records of a backup meet what is there.

#include "covey/actors/storage/storage_shard.hpp"
#include "covey/core/repair/purge.hpp"
#include "covey/core/versions/restored.hpp"

#include <algorithm>

namespace covey {

using storage::status;

namespace {

/// What clients write beside a restore is later than what that brings. Much
/// less than any write may take, which purging counts on.
constexpr uint64_t stamped_before_us = 60'000'000;

} // namespace

core::record storage_shard_state::restored(const replica_op& op,
                                           core::record&& base,
                                           core::record&& incoming) {
  const auto& ks = *keyspace_of(op);
  auto stamp = std::max({node->date_us() - stamped_before_us,
                         watermarks_.of({ks.group, op.slot}) * core::us_per_ms,
                         ks.emptied_us})
               + 1;
  if (base.empty()) {
    core::restamp(incoming, base, ks.policy, stamp);
    return std::move(incoming);
  }
  // The clock that reads use: a value hidden from them must not block a
  // restore.
  auto now_ms = node->expired_us() / core::us_per_ms;
  auto is_dead = [&](const core::sibling& s) {
    return op.as<replica_restore>().revives
             ? core::is_dead(s, now_ms, ks.emptied_us)
             : s.stamp <= ks.emptied_us;
  };
  if (!std::all_of(base.siblings.begin(), base.siblings.end(), is_dead)) {
    core::restamp(incoming, base, ks.policy, stamp);
    return core::merge(base, incoming, ks.policy);
  }
  return core::revive(base, incoming, ks.policy,
                      std::max(stamp, base.highest_stamp() + 1),
                      op.as<local_write>().request, [this] {
                        return identity.next();
                      });
}

status storage_shard_state::restore(const asked& x, write_outcome& out) {
  const auto& op = x.op;
  const auto& ks = *keyspace_of(op);
  if (op.as<local_write>().begin_by_us != 0
      && op.as<local_write>().begin_by_us < node->wall_us()) {
    out.durable = begun_late(op.id);
    return status::ok;
  }
  auto incoming = core::decode_record(op.payload());
  if (!incoming || incoming->siblings.empty()) {
    out.durable
      = refusal(op.id, errc::bad_message, "the record cannot be decoded");
    return status::ok;
  }
  // Here nobody knows what the homes have.
  if (op.as<local_write>().parked) {
    out.durable
      = refusal(op.id, errc::unavailable, "none of the homes can be reached");
    return status::ok;
  }
  // It may come from this very node, before its disk was lost.
  if (incoming->seen.highest(identity.incarnation()) > identity.counter()) {
    out.forgot = true;
    return status::failed;
  }
  note_counters(*incoming);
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
  // As in a put: dots of this incarnation that nobody remembers giving.
  if (base->seen.highest(identity.incarnation()) > identity.counter()) {
    out.forgot = true;
    return status::failed;
  }
  auto before = *base;
  auto known
    = core::find_executed(before, op.as<local_write>().request).has_value();
  auto after
    = known ? before : restored(op, std::move(*base), std::move(*incoming));
  if (after.siblings.empty()) {
    out.durable = refusal(op.id, errc::bad_message,
                          "the record contradicts what is stored");
    return status::ok;
  }
  out.committed.id = out.durable.id = op.id;
  out.committed.dot = after.siblings.front().id;
  out.committed.stamp = after.highest_stamp();
  auto result = status::ok;
  if (core::same_version(after, before)) {
    // Others may lack it yet.
    out.durable.kind = answer_kind::durable;
    out.committed.bytes = std::move(bytes);
    result = keep_absent(op);
  } else {
    result = store_put(x, key, version_of(bytes, before), after, out.durable);
    out.committed.bytes = scratch_;
  }
  if (result == status::ok && out.durable.kind == answer_kind::durable) {
    out.committed.kind = answer_kind::committed;
    out.committed.charge = {node->worker.answers, out.committed.bytes.size()};
  }
  return result;
}

} // namespace covey
