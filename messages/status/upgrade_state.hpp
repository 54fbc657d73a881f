// Describes the state of an upgrade by a member's status reply.

#pragma once

#include "covey/messages/client.pb.h"

#include <string>

namespace covey {

/// Whether the node runs a release before 0.6.0, or 0.6.0 in a cluster whose
/// upgrade to that release is not finished. False if the request has failed.
bool is_too_old(const wire::StatusReply& status);

/// What the operator should do about an unfinished upgrade. `quote` surrounds
/// the command.
std::string upgrade_advice(const wire::UpgradeStatus& x, char quote);

} // namespace covey
