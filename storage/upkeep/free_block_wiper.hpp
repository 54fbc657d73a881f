// Overwrites the unused blocks of B-tree files, which hold old pages.

#pragma once

#include "covey/storage/upkeep/upkeep_context.hpp"

#include <atomic>

namespace covey::storage {

/// Afterwards those files have no page that was replaced before the call. Other
/// sessions may write meanwhile. It makes three checkpoints, gives up soon
/// after `stopping` turns true, and returns WiredTiger's error code.
int wipe_free_blocks(const upkeep_context& context, WT_SESSION* session,
                     const std::atomic<bool>& stopping);

} // namespace covey::storage
