// Reads the changed elements of one collection from a snapshot.

#pragma once

#include "covey/client/archive/key_changes.hpp"
#include "covey/client/backup/record_scan.hpp"

namespace covey::client {

/// Calls `f` with the row of each piece. `from` has a snapshot. Returns false
/// if that does not have a collection at the place. Throws `tool_error`.
bool read_patch(client& kv, const record_scan::source& from,
                const std::string& place, const key_change& changed,
                const std::function<void(const backup_row&)>& f);

} // namespace covey::client
