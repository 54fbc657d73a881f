// Gets that share the reads of another one.

#include "covey/actors/requests/coordinator.hpp"
#include "covey/core/base/hash.hpp"

namespace covey {

uint64_t coordinator_state::hash_of(const request& r) {
  return core::hash64(r.key, r.keyspace->id + (uint64_t{r.level.count} << 40)
                               + (uint64_t(r.level.level) << 32));
}

bool coordinator_state::join(request& r) {
  if (r.records)
    return false;
  auto hash = hash_of(r);
  // A read that was sent may have been answered before a put that the client
  // of this get knows of: it would be answered what it has replaced.
  auto also_sent = config.planted == planted_bug::join_sent_read;
  auto found = unsent_.find(hash, also_sent);
  auto* leader = found ? table_.find(*found) : nullptr;
  if (leader == nullptr || !leader->is<pending_get>()
      || !leader->as<pending_get>().progress.reading() || leader->awaits_epoch
      || leader->keyspace != r.keyspace || leader->key != r.key
      || leader->latest_only != r.latest_only
      || leader->level.level != r.level.level
      || leader->level.count != r.level.count) {
    unsent_.add(hash, r.own);
    return false;
  }
  ++node->worker.counters.joined_gets;
  r.kind = joined_get{*found};
  leader->as<pending_get>().joined.push_back(r.own);
  return true;
}

void coordinator_state::read_apart(request& r) {
  for (const auto& t : std::exchange(r.as<pending_get>().joined, {})) {
    live_request x{table_.find(t)};
    if (!x || x->deadline_us <= now_us_)
      continue;
    x->started_us = now_us_;
    x->impatient = 0;
    if (is_outdated(*x)) {
      // Epochs have passed it by while it shared the reads.
      plan_anew(std::move(x));
      continue;
    }
    // The level was met by the same homes when it joined.
    const auto& need = *requirement_for(*x);
    start_reading(std::move(x), need);
  }
}

} // namespace covey
