// Describes what has changed between two epochs.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <string>

namespace covey::core {

/// What `to` has that `from` had not, in a few words for logs and plans:
/// "keyspace carts of replication 3; member n4 is joining".
std::string difference(const epoch& from, const epoch& to);

/// The part of it that is about who scales the cluster, and what is being done;
/// empty if that is as before.
std::string scaling_difference(const epoch& from, const epoch& to);

} // namespace covey::core
