// How often the archiver scans a leaderless keyspace
// (docs/internals/design/backups.md#leaderless-keyspaces).

#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace covey::core {

/// The time from the start of a scan that took `own_ms` to the start of the
/// next one, which is at least `interval_ms`. `all_ms` has the durations of the
/// last scans of all keyspaces, including this one.
///
/// All scans together take at most a tenth of the time. A keyspace that needs
/// less than an equal share of that leaves the rest to the others, so a large
/// keyspace does not make the points of a small one rare.
inline uint64_t scan_period_ms(uint64_t own_ms, std::vector<uint64_t> all_ms,
                               uint64_t interval_ms) {
  std::sort(all_ms.begin(), all_ms.end());
  auto budget_ms = interval_ms / 10;
  auto sharers = all_ms.size();
  for (auto ms : all_ms) {
    if (ms * sharers >= budget_ms)
      return std::max(interval_ms, own_ms * sharers * interval_ms
                                     / std::max<uint64_t>(budget_ms, 1));
    budget_ms -= ms;
    --sharers;
  }
  return interval_ms;
}

} // namespace covey::core
