// Keeps commands away from a cluster whose version is below 0.6.0.

#pragma once

#include "covey/client.hpp"
#include "covey/client/common/common_arguments.hpp"
#include "covey/client/common/report.hpp"

namespace covey::client {

/// Fails if the cluster is too old, and its nodes could ignore or misread a
/// part of the command's requests. Only such commands ask for the version.
/// Other failures are left to the command, which reports them or waits.
failure check_cluster_version(const common_arguments& opts, client& kv);

} // namespace covey::client
