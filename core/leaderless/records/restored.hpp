// Records that a backup brings back.

#pragma once

#include "covey/core/leaderless/records/record.hpp"

#include <functional>

namespace covey::core {

/// Stamps what `stored` has not seen of `restored` with `stamp` at least: all
/// replicas count on having every older write (docs/internals/design/purge.md).
/// Under lww a later value that is stored stays the later one.
void restamp(record& restored, const record& stored, conflict_policy policy,
             uint64_t stamp);

/// What becomes of `stored`, of which nothing is alive, when the values of
/// `restored` are written anew: their own dots are known to be deleted.
/// `next_dot` gives fresh ones. However often `request` is repeated, it is the
/// same write.
record revive(const record& stored, const record& restored,
              conflict_policy policy, uint64_t stamp, const request_id& request,
              const std::function<dot()>& next_dot);

} // namespace covey::core
