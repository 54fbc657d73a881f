// The changes of an epoch that begin and end splits and merges.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

namespace covey::core {

inline constexpr uint32_t max_split_restarts = 5;

/// Each changes a keyspace of `next`, and returns what is wrong, or nothing.
std::string change(epoch& next, const begin_split& x);
std::string change(epoch& next, const begin_merge& x);
std::string change(epoch& next, const end_split& x);

/// The split to propose on the advice of a partition's leader, whose node has
/// this many workers. Load splits a keyspace only until each worker of the
/// cluster could lead a partition. Membership changes go first.
std::optional<begin_split> automatic_split(const epoch& now, const keyspace& ks,
                                           uint32_t partition,
                                           const split_advice& advice,
                                           uint32_t workers);

/// The same for a leader that advises a merge.
std::optional<begin_merge> automatic_merge(const epoch& now, const keyspace& ks,
                                           uint32_t partition);

/// What has happened to the splits of a keyspace; empty if nothing has.
std::string split_difference(const keyspace& from, const keyspace& to);

} // namespace covey::core
