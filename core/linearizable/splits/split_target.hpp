// The part that the leader of the target has in a split.

#pragma once

#include "covey/core/linearizable/retry_memory.hpp"
#include "covey/core/linearizable/splits/owned_range.hpp"
#include "covey/core/raft/group_state.hpp"

namespace covey::core {

/// Whether the target takes this chunk now. `range` has followed the settings.
bool is_next_chunk(const import_request& x, const owned_range& range,
                   const split_settings& settings);

/// Stores the next chunk. Does nothing and returns false if it is malformed.
bool import_chunk(const import_request& request, leader_rows& rows,
                  owned_range& range, retry_memory& retries,
                  raft::planted_bug planted);

import_status status_of_import(const owned_range& range);

} // namespace covey::core
