// What an operator must be told before a change of the epoch.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <string>
#include <vector>

namespace covey::core {

/// The data and guarantees that are given up if `to` follows `from`. Each line
/// names a keyspace, and has no full stop.
std::vector<std::string> warnings_of(const epoch& from, const epoch& to);

/// What fails in a keyspace with `has_slot_rules`.
std::string describe_slot_rules(bool has_transactions);

} // namespace covey::core
