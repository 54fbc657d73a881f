// The epoch that a node starts with.

#pragma once

#include "covey/core/cluster/ring/epoch_history.hpp"
#include "covey/messages/local.hpp"
#include "covey/runtime/config/config.hpp"
#include "covey/storage/engine.hpp"
#include "covey/storage/failure.hpp"

#include <string>

namespace covey::runtime {

/// The newest decided epoch on disk, which counts, or that of the configuration
/// if nothing was ever decided. A node must not serve under an older one than
/// it went by: others may rely on its refusing that. Null, and `error`, if the
/// row cannot be read or this node is no member any more; the latter also sets
/// `was_removed`.
epoch_ptr stored_epoch(storage::engine& engine, const node_config& config,
                       storage::failure& error, bool* was_removed = nullptr);

/// What led to `newest`, as far as the store has noted it.
core::epoch_history stored_history(storage::engine& engine, uint64_t seed_hash,
                                   const core::epoch& newest);

/// Has the next start know the members of now, whatever becomes of the store.
void note_epoch(const node_config& config, uint64_t seed_hash,
                const core::epoch& epoch);

/// For a node that stops. If the node has moved since `noted`, notes the stored
/// epoch instead, so that the next start knows its address.
void note_epoch_at_stop(storage::engine& engine, const node_config& config,
                        uint64_t seed_hash, const core::epoch& noted);

/// Whether another member of `epoch` has the name and the address of `me`: the
/// same node in a later life, of which this one's data is an old copy.
bool is_replaced(const core::epoch& epoch, const core::member& me);

/// False if the node is told to join another cluster, although its data
/// directory has a cluster of its own, whose data it would go on serving.
bool fits_join_list(const core::epoch& stored, const node_config& config,
                    storage::failure& error);

} // namespace covey::runtime
