// Whether the replication of each keyspace tolerates stopping one member.

#pragma once

#include "covey/messages/client.pb.h"

#include <string>
#include <vector>

namespace covey::client {

/// One line for each keyspace in which a quorum, or the default consistency
/// level, needs `member` although all other members are up. A replication
/// change in progress is checked too.
std::vector<std::string>
replication_objections(const wire::StatusReply& status,
                       const wire::MemberStatus& member);

} // namespace covey::client
