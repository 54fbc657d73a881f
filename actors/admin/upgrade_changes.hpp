// Turns a request to finish an upgrade into an epoch change, and reports the
// cluster version.

#pragma once

#include "covey/actors/admin/cluster_snapshot.hpp"
#include "covey/messages/client.pb.h"

namespace covey {

wire::UpgradeStatus upgrade_status(const cluster_snapshot& cluster);

/// Whether only unreachable members keep an upgrade from being finished.
bool upgrade_awaits_connections(const cluster_snapshot& cluster);

/// The outcome is a success without an epoch if the cluster has the version
/// already.
change_plan plan_upgrade(const wire::MemberRequest& in,
                         const cluster_snapshot& cluster);

wire::MemberReply describe_upgrade(const wire::MemberRequest& in,
                                   const epoch_outcome& outcome);

} // namespace covey
