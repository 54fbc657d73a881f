// The part of an epoch that a description states: keyspaces, users and
// settings.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

namespace covey::core {

/// Stays the same while only members, leaders and partitions change.
uint64_t description_hash(const epoch& x);

/// "max-mb 0 -> 500".
std::string value_change(const std::string& name, const std::string& from,
                         const std::string& to);

/// One line for each setting that differs, with both values.
std::vector<std::string> setting_changes(const cluster_settings& from,
                                         const cluster_settings& to);

/// The old and new values that `difference` leaves out, for the audit log. It
/// has no secrets.
std::vector<std::string> changed_values(const epoch& from, const epoch& to);

} // namespace covey::core
