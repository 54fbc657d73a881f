// What this node has met of its peers, kept over restarts: by it a peer learns
// that its disk is empty or an old copy.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/local.hpp"
#include "covey/storage/engine.hpp"

namespace covey::runtime {

/// Fills in what was kept of the members, and removes that of former ones.
void load_met_peers(storage::engine& engine, const node_context& node);

/// The row that keeps the newest run met.
kept_rows met_run(const core::uuid& peer, uint64_t run);
/// The row that keeps the most that it had written, as it said in that run.
kept_rows met_written(const core::uuid& peer, uint64_t run, uint64_t written);

} // namespace covey::runtime
