// Describes the state of an upgrade by a member's status reply.

#pragma once

#include "covey/messages/client.pb.h"

#include <string>

namespace covey {

/// The reply's `upgrade`. For a node of a release before 0.6.0, which sends
/// none, it is derived from the releases that the members run.
wire::UpgradeStatus upgrade_of(const wire::StatusReply& status);

/// What the operator should do about an unfinished upgrade. `quote` surrounds
/// the command.
std::string upgrade_advice(const wire::UpgradeStatus& x, char quote);

} // namespace covey
