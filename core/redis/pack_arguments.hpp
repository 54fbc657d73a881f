// Keeps Redis strings binary-safe in leaderless keyspaces.

#pragma once

#include <string>
#include <vector>

namespace covey::core {

/// SET and its variants take packed values there, because RENAME, RESTORE,
/// native clients and older nodes store collections with them. This packs the
/// strings in a command line from a Redis client or script.
void pack_arguments(std::vector<std::string>& line);

} // namespace covey::core
