// The Redis databases of the preset that nobody uses.

#pragma once

#include "covey/messages/client.pb.h"

#include <string>
#include <vector>

namespace covey::client {

/// Removes the keyspaces dbN that are empty, idle and as the preset makes them,
/// if there are several. Returns their names, sorted by number.
std::vector<std::string> take_unused_databases(wire::StatusReply& status);

/// One line that names them. `names` is not empty.
std::string unused_databases_line(const std::vector<std::string>& names);

} // namespace covey::client
