// Keeps LOCAL_QUORUM writes readable when a data centre loses a replica.

#pragma once

#include "covey/core/cluster/ring/ring.hpp"

#include <set>
#include <vector>

namespace covey::core {

/// The outgoing replicas of a moving slot that `to`, a replica after the move,
/// must also sync from. An outgoing replica may hold the last live copy of a
/// LOCAL_QUORUM write. If it has no live successor in its data centre, the
/// remaining replicas there take its data; if none remains, all replicas do.
/// `gone` members neither give nor take data. Empty for a slot within one data
/// centre, where the rules for QUORUM suffice.
std::vector<member_index> handover_sources(const preference_list& replicas,
                                           const std::vector<member>& members,
                                           member_index to,
                                           const std::set<member_index>& gone);

/// The other live replicas in the data centre of `to`, if that data centre may
/// lose the place of a dead replica to another one. A dead replica hands over
/// nothing, and the smaller local quorum could miss a write that it
/// acknowledged, so the survivors sync from each other. Not needed where the
/// replication is given per data centre.
std::vector<member_index> local_survivors(const preference_list& replicas,
                                          const std::vector<member>& members,
                                          member_index to,
                                          const std::set<member_index>& gone);

} // namespace covey::core
