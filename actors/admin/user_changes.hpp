// Turns requests about users into epoch changes and replies.

#pragma once

#include "covey/actors/admin/cluster_snapshot.hpp"
#include "covey/messages/client.pb.h"

namespace covey {

/// The reply to LIST or IDENTIFY.
wire::UserReply list_users(const wire::UserRequest& in, const caller& by,
                           const core::access_policy& policy);

/// Refuses a change whose epoch some member may be unable to read, and ENABLE
/// if members could not prove that they are nodes.
change_plan plan_user_change(const wire::UserRequest& in,
                             const cluster_snapshot& cluster);

/// Why the request is refused because of its sender, or nothing: it revokes the
/// sender's certificate, or comes from a command that knows no retired secrets.
std::string why_unsafe_from(const wire::UserRequest& in, const caller& by,
                            const core::access_policy& policy);

/// The reply to EXPORT, which has secrets.
wire::UserReply export_configuration(const wire::UserRequest& in,
                                     const caller& by,
                                     const cluster_snapshot& cluster);

} // namespace covey
