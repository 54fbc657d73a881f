// Builds the reply to a status request.

#pragma once

#include "covey/actors/admin/cluster_snapshot.hpp"
#include "covey/messages/admin.hpp"

namespace covey {

/// Reports members, keyspaces, pending changes, hot keys and statistics.
wire::StatusReply status_report(const cluster_snapshot& cluster,
                                const statistic_list& engine,
                                size_t free_member_entries);

/// Adds what an autoscaler with the question's goals would do now.
void advise_on_scaling(const wire::ScalingQuestion& in,
                       const cluster_snapshot& cluster, wire::StatusReply& out);

} // namespace covey
