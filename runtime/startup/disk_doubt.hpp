// What a node remembers over restarts of the doubt whether its data directory
// has all that it once held.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/runtime/startup/origin_keeper.hpp"
#include "covey/storage/failure.hpp"

#include <functional>
#include <string>

namespace covey::runtime {

/// Marks a restored `directory` as possibly incomplete. Fails if `epoch` has no
/// other member to repair it from.
bool mark_restored(const std::string& directory, const core::epoch& epoch,
                   storage::failure& error);

/// Takes up what the files `DOUBT` and `LOST` in `directory` say, and keeps
/// them as the actors of `node` find out more. `lost` is told once a majority
/// of the others has met more than the directory has. `origin` must outlive the
/// actors.
void watch_disk(node_context& node, const std::string& directory,
                origin_keeper& origin,
                std::function<void(const std::string& why)> lost);

/// If the data directory is a copy, makes `node` wait until the other members
/// confirm it. Call it after `watch_disk`.
void await_confirmation(node_context& node, origin_keeper& origin);

} // namespace covey::runtime
