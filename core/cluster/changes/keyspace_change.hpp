// Changes of an epoch's keyspaces.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

#include <string>

namespace covey::core {

/// Each changes the keyspaces of `next`, and returns what is wrong, or nothing.
/// Another replication begins to hold when the change that is added ends.
std::string change(epoch& next, const add_keyspace& x);
std::string change(epoch& next, const alter_keyspace& x);
std::string change(epoch& next, const empty_keyspace& x);
std::string change(epoch& next, const finish_closing& x);
std::string change(epoch& next, const cancel_closing& x);
std::string change(epoch& next, const suspend_cache_owners& x);

/// False if the keyspace's replication names only other data centres.
bool may_have_replicas(const keyspace& ks, const std::string& data_centre);
/// Empty if each data centre in the keyspace's `leaders` has members and may
/// have its replicas. This is checked only when the list is set, so that it
/// never keeps a data centre from being retired.
std::string check_leaders(const keyspace& ks,
                          const std::vector<member>& members);

/// Whether the keyspace has all the settings of `x` already.
bool changes_nothing(epoch from, const alter_keyspace& x);
/// Part of the error for an `alter_keyspace` that would change nothing.
inline constexpr const char* settings_already_apply
  = "these settings already apply";

/// "keyspace carts is being emptied", for a keyspace that is closing.
std::string describe_closing(const keyspace& x);

/// Increments `placements` of each cache keyspace if `next`, which follows
/// `from`, may give any slot another owner, or has another sharding. Ends the
/// suspensions that have lost their purpose.
void count_cache_placement(const epoch& from, epoch& next);

} // namespace covey::core
