// Turns a request to finish an upgrade into an epoch change, and reports the
// cluster version.

#pragma once

#include "covey/actors/admin/cluster_snapshot.hpp"
#include "covey/messages/client.pb.h"

namespace covey {

wire::UpgradeStatus upgrade_status(const cluster_snapshot& cluster);

/// The outcome is a success without an epoch if the cluster has the version
/// already, and `unavailable` if the only obstacle is an unreachable member.
change_plan plan_upgrade(const wire::MemberRequest& in,
                         const cluster_snapshot& cluster);

wire::MemberReply describe_upgrade(const wire::MemberRequest& in,
                                   const epoch_outcome& outcome);

} // namespace covey
