#include "covey/actors/coordinator/read_repairer.hpp"

#include "covey/core/base/hash.hpp"

#include <utility>

namespace covey {

void read_repairer::send(const pending_request& r, uint8_t place,
                         core::shared_bytes record) {
  ++cx_.node->worker.counters.repairs;
  auto& write = cx_.send<replica_write>(r, place, op_purpose::repair);
  write.record = std::move(record);
  write.uses_reserve
    = core::contains(r.as<pending_get>().progress.uses_reserve(), place);
}

void read_repairer::repair(pending_request& r, uint8_t place, bool awaited) {
  using verdict = repairs_in_flight::verdict;
  auto& progress = r.as<pending_get>().progress;
  // A repair with the reserve must not share the outcome of one without.
  auto version = core::version_hash(progress.merged())
                 + (core::contains(progress.uses_reserve(), place) ? 1 : 0);
  auto decision = in_flight_.begin(core::hash64(r.key, r.keyspace->id),
                                   r.ticket_for(place, op_purpose::repair),
                                   version, awaited);
  if (decision == verdict::send) {
    send(r, place, progress.merged_bytes());
  } else if (decision == verdict::drop) {
    // The next read finds the difference again.
    ++cx_.node->worker.counters.repairs_dropped;
    progress.repair_failed(place);
  }
}

std::vector<ticket> read_repairer::finish(const pending_request& r,
                                          const ticket& sent) {
  return in_flight_.end(core::hash64(r.key, r.keyspace->id), sent);
}

void read_repairer::abandon(const pending_request& r) {
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (!core::contains(r.as<pending_get>().progress.repairing(), i))
      continue;
    for (const auto& t : finish(r, r.ticket_for(i, op_purpose::repair)))
      if (auto* other = requests_.find(t);
          other != nullptr && other->plan == t.plan)
        repair(*other, i, true);
  }
}

void read_repairer::refill(const pending_request& r) {
  const auto& progress = r.as<pending_get>().progress;
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (r.failures[i] != errc::disk_lost)
      continue;
    if (progress.agreed_value() != nullptr) {
      send(r, i, progress.agreed_record());
    } else if (!progress.merged().empty()) {
      std::string record;
      core::encode(progress.merged(), record);
      send(r, i, std::move(record));
    }
  }
}

} // namespace covey
