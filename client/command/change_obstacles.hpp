// Why a change of the members or of the replication does not finish.

#pragma once

#include "covey/client/command/options.hpp"
#include "covey/messages/client.pb.h"

#include <string>
#include <vector>

namespace covey::client {

/// The reasons why the active change waits, each with what to do about it. Asks
/// the members that still have work to do.
std::vector<std::string> change_obstacles(const options& opts,
                                          const wire::StatusReply& s);

/// One line for each reason.
std::string obstacles_text(const std::vector<std::string>& reasons);

} // namespace covey::client
