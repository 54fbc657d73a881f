// The rules by which a replica fences off stale executors.

#pragma once

#include "covey/core/leaderless/caspaxos/lineage.hpp"

#include <algorithm>
#include <cstdint>

namespace covey::core {

/// A replica's promise to accept no lower ballot for a key. It must be on disk
/// before the executor is told. It ends when the proposal is accepted, because
/// the record then carries the ballot.
struct promise {
  /// 0: there is no promise.
  uint64_t ballot = 0;
  /// The latest version that every executor with an open promise has read here.
  dot observed;
};

/// True if an executor with a higher ballot than the timestamp of `version` may
/// have read this replica without seeing `version`. That executor may replace
/// it unseen, so this replica does not prove that `version` will last.
inline bool is_contested(const record& version, const record& stored,
                         const promise& open) {
  auto stamp = version.highest_stamp();
  return stamp < accepted_ballot(stored)
         || (stamp < open.ballot && latest_dot(version) != open.observed);
}

/// The replica promises only ballots above this.
inline uint64_t promise_floor(const record& stored, const promise& open) {
  return std::max(ballot_floor(stored), open.ballot);
}

inline promise next_promise(uint64_t ballot, const record& stored,
                            const promise& open) {
  return {ballot, is_contested(stored, stored, open) ? open.observed
                                                     : latest_dot(stored)};
}

/// A newer plain write is no reason to refuse: it is ordered after the
/// proposal.
inline bool may_accept(uint64_t ballot, const record& stored,
                       const promise& open) {
  return ballot >= std::max(open.ballot, accepted_ballot(stored));
}

} // namespace covey::core
