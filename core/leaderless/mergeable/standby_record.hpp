// Records that replace a key of a leaderless standby, whatever its policy
// (docs/internals/design/backups.md#standby).

#pragma once

#include "covey/core/leaderless/records/record.hpp"

namespace covey::core {

/// DO NOT CHANGE: stored. All followers write under this incarnation, with
/// rising counters, so that each of their records covers all earlier ones.
inline constexpr incarnation standby_incarnation = 0x726d7703;

/// The values of `saved` in their order, under dots and a timestamp of
/// `generation_ms`. That is a time, and rises with each point that a follower
/// applies. An empty record gives a deletion. Views point where those of
/// `saved` point.
record standby_record(const record& saved, uint64_t generation_ms);

/// Whether a standby whose keyspace was emptied at `emptied_us` takes
/// `incoming` with `replace_in_standby`, and not as an ordinary restore.
bool is_replacement(const record& incoming, const record& stored,
                    uint64_t emptied_us);

/// A record that removes all that `stored` has, also on replicas that merge it.
/// Its timestamps are at least `min_stamp`. Nothing if `stored` is of a later
/// generation.
std::optional<record> replace_in_standby(const record& stored, record incoming,
                                         conflict_policy policy,
                                         uint64_t min_stamp);

} // namespace covey::core
