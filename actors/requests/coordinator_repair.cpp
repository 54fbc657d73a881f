// The coordinator's read repairs.

#include "covey/actors/requests/coordinator.hpp"
#include "covey/core/base/hash.hpp"

namespace covey {

namespace {

uint64_t key_hash(const pending_request& r) {
  return core::hash64(r.key, r.keyspace->id);
}

} // namespace

void coordinator_state::repair(request& r, uint8_t place, bool awaited) {
  using verdict = repairs_in_flight::verdict;
  auto& reads = r.as<pending_get>().progress;
  auto what = repairs_.begin(key_hash(r), r.ticket_for(place, repairing),
                             core::version_hash(reads.merged()), awaited);
  if (what == verdict::send) {
    ++node->worker.counters.repairs;
    auto op = op_for(r, place, replica_write{}, repairing);
    op.as<replica_write>().record = std::string{reads.merged_bytes()};
    ask(r, place, std::move(op));
  } else if (what == verdict::drop) {
    // The homes stay different, and the next read finds it.
    ++node->worker.counters.repairs_dropped;
    reads.repair_failed(place);
  }
}

void coordinator_state::repair_answer(live_request r, const ticket& asked,
                                      const replica_answer& a) {
  auto tell = [&](live_request x) {
    x->contested = x->contested || a.contested;
    auto& reads = x->as<pending_get>().progress;
    auto what = a.kind == answer_kind::durable
                  ? reads.repaired(asked.place, a.bytes)
                  : reads.repair_failed(asked.place);
    get_action(std::move(x), what);
  };
  auto joined = repairs_.end(key_hash(*r), asked);
  tell(std::move(r));
  for (const auto& other : joined)
    if (auto* x = table_.find(other); x != nullptr && x->plan == other.plan)
      tell(live_request{x});
}

void coordinator_state::leave_repairs(request& r) {
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (!core::contains(r.as<pending_get>().progress.repairing(), i))
      continue;
    for (const auto& other :
         repairs_.end(key_hash(r), r.ticket_for(i, repairing)))
      if (auto* x = table_.find(other); x != nullptr && x->plan == other.plan)
        repair(*x, i, true);
  }
}

void coordinator_state::refill(const request& r) {
  const auto& merged = r.as<pending_get>().progress.merged();
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (r.failures[i] != errc::disk_lost || merged.empty())
      continue;
    ++node->worker.counters.repairs;
    auto op = op_for(r, i, replica_write{}, repairing);
    std::string record;
    core::encode(merged, record);
    op.as<replica_write>().record = std::move(record);
    ask(r, i, std::move(op));
  }
}

} // namespace covey
