// The settings that are in effect on each member.

#pragma once

#include "covey/client/common/common_arguments.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

namespace covey::client {

/// The status of each member of `first`, with its settings. A reply has the
/// member's name also if it has an error code.
std::vector<wire::StatusReply> ask_for_settings(const wire::StatusReply& first,
                                                const common_arguments& opts);

/// Warns of each member that does not use one of the values that were just set.
void warn_of_ignored_settings(const core::cluster_settings& values,
                              const common_arguments& opts, client& kv);

} // namespace covey::client
