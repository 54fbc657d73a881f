// What an idle node must not keep, in memory or on disk.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/tests/storage/memory_engine.hpp"

#include <string>

namespace covey::simulation {

// Each function describes one finding, or returns an empty string.

/// A disk in doubt, or a partition that lacks a voter.
std::string find_damage(const node_context& node);

/// Requests, responses or log entries that are still held.
std::string find_held_memory(const node_context& node);

/// Request IDs, deleted rows, long logs, and the data of keyspaces that were
/// emptied. If the cluster `purges`, promises too: they wait for a watermark.
std::string find_garbage(const storage::memory_disk& disk,
                         const core::epoch& epoch, bool purges);

} // namespace covey::simulation
