// Commands whose keys may be in several partitions.

#pragma once

#include "covey/actors/redis/session/redis_call.hpp"

namespace covey::redis {

/// Whether the command's keys are scattered, and it can run as a transaction
/// across partitions. `keys` is a new group of the keyspace.
bool spans_slots(const core::command_spec& spec,
                 const core::argument_list& arguments, key_group keys);

/// Adds a call for each key of such a command, and returns how many.
size_t add_call_per_key(const core::command_spec& spec,
                        core::argument_list arguments, atomic_calls& out);

/// Runs such a command by itself.
void run_spanning(redis_call& call, const keyspace_client& keyspace);

/// Of the keys of a command that `read_separately` runs.
inline constexpr size_t max_separate_reads = 1024;

/// Runs a read that `spans_slots` as a stale read of each key. Unlike
/// `run_spanning`, this is not atomic and needs no leader.
void read_separately(redis_call& call, const keyspace_client& keyspace,
                     const core::procedure& procedure);

} // namespace covey::redis
