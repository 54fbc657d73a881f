// Merges the lists in the members' reports, and leaves out what a user may not
// see. Each result has at most 100 rows.

#pragma once

#include "covey/core/cluster/access/permissions.hpp"
#include "covey/messages/survey.hpp"

#include <nlohmann/json_fwd.hpp>

namespace covey::runtime {

/// Newest first. What several members report at about one time is one row.
nlohmann::json events_json(const cluster_survey& survey);
/// Likewise. Null without the role admin: log lines name users and keys.
nlohmann::json warnings_json(const cluster_survey& survey,
                             const core::permissions& may);
/// Hottest first. As in `covey status`, only of the keyspaces that the user may
/// read.
nlohmann::json hot_keys_json(const cluster_survey& survey,
                             const core::permissions& may);
/// Newest first. As in SLOWLOG, with arguments only for those keyspaces.
nlohmann::json slow_commands_json(const cluster_survey& survey,
                                  const core::permissions& may);

} // namespace covey::runtime
